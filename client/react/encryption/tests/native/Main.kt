// The same as engine.c, through the Kotlin and the JNI code of android/.

import tertulia.encryption.Engine

fun main() {
  val output = System.out.bufferedWriter()
  System.`in`.bufferedReader().forEachLine { output.append(Engine.call(it)).append("\n").flush() }
}
