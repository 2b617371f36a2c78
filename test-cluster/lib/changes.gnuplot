# changes.gnuplot DATA PICTURE-FOLDER: what bench-changes measured. Called by it.
data = ARG1
set terminal svg size 900,340 background "white" font "sans-serif,11"
set logscale xy
set format x "10^{%L}"
set format y "10^{%L}"
set grid
set key top left
set xlabel "nodes, with ten services each"
rows(change) = "< grep ^".change." ".data

set output ARG2."/changes-processor.svg"
set multiplot layout 1,2 title "CPU time for one change, on the leader and on the network that changes (lower is better)"
set ylabel "the leading manager, ms"
set yrange [0.1:10000]
plot rows("created") using 2:3 with linespoints lw 2 title "a service is created", \
     rows("running") using 2:3 with linespoints lw 2 title "a task begins to run", \
     rows("node-down") using 2:3 with linespoints lw 2 title "a node with 30 tasks goes down"
set ylabel "a worker there, ms"
plot rows("created") using 2:5 with linespoints lw 2 notitle, \
     rows("running") using 2:5 with linespoints lw 2 notitle, \
     rows("node-down") using 2:5 with linespoints lw 2 notitle
unset multiplot

set output ARG2."/changes-bytes.svg"
set multiplot layout 1,2 title "Bytes for one change, from the leader and on the network that changes (lower is better)"
set ylabel "sent by the leading manager"
set yrange [1e3:1e10]
plot rows("created") using 2:4 with linespoints lw 2 title "a service is created", \
     rows("running") using 2:4 with linespoints lw 2 title "a task begins to run", \
     rows("node-down") using 2:4 with linespoints lw 2 title "a node with 30 tasks goes down"
set ylabel "received by a worker there"
set yrange [100:1e6]
plot rows("created") using 2:6 with linespoints lw 2 notitle, \
     rows("running") using 2:6 with linespoints lw 2 notitle, \
     rows("node-down") using 2:6 with linespoints lw 2 notitle
unset multiplot
