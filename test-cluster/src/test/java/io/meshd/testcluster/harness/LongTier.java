package io.meshd.testcluster.harness;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Tags a test that only {@code verify --long} runs. Other runs report it as skipped, and a {@link
 * Scenario} goes on without it.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@Tag("long")
@EnabledIfSystemProperty(named = "meshd.long", matches = "true")
public @interface LongTier {}
