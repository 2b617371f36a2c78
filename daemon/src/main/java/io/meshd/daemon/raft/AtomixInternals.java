package io.meshd.daemon.raft;

import java.lang.reflect.Field;
import java.lang.reflect.Method;

/** Reflective access to private parts of Atomix 3.1.12, which has no hook for some of the fixes. */
final class AtomixInternals {
  private AtomixInternals() {}

  /**
   * @throws IllegalStateException when this version of Atomix has no such field
   */
  static Field field(Class<?> type, String name) {
    try {
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      return field;
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException("Atomix' " + type.getSimpleName() + " has no " + name, e);
    }
  }

  /** A method without parameters. */
  static Method method(Class<?> type, String name) {
    try {
      Method method = type.getDeclaredMethod(name);
      method.setAccessible(true);
      return method;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException("Atomix' " + type.getSimpleName() + " has no " + name, e);
    }
  }

  static Object get(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("cannot read " + field, e);
    }
  }

  static void set(Field field, Object owner, Object value) {
    try {
      field.set(owner, value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("cannot write " + field, e);
    }
  }

  static void call(Method method, Object owner) {
    try {
      method.invoke(owner);
    } catch (ReflectiveOperationException e) {
      throw e.getCause() instanceof RuntimeException thrown
          ? thrown
          : new IllegalStateException(method + " failed", e);
    }
  }
}
