// The types of ExpoModulesCore that the modules use. tests/packages/swift-types replaces each comment that begins with "Expo:" by
// the real functions whose declarations contain its text.
@_exported import UIKit

public protocol AnyArgument {}
extension String: AnyArgument {}
extension URL: AnyArgument {}

public protocol AnyDefinition {}
public final class ModuleDefinition {}
public class ConcurrentFunctionDefinition<Args, FirstArgType, ReturnType>: AnyDefinition {}
public class AsyncFunctionDefinition<Args, FirstArgType, ReturnType>: AnyDefinition {
  // Expo: func runOnQueue(_ queue: Dispatch.DispatchQueue?) -> Self
}

// Expo: public func AsyncFunction<
// Expo: public func Name(

@resultBuilder public struct ModuleDefinitionBuilder {
  // Expo: func buildBlock(_ definitions: any ExpoModulesCore.AnyDefinition...)
}

public struct FileSystemUtilities {
  // Expo: func isReadableFile(
}

public struct Utilities {
  // Expo: func currentViewController(
}

public final class AppContext {
  public var utilities: Utilities?
}

open class BaseModule {
  public weak var appContext: AppContext?
}

public protocol AnyModule: AnyObject {
  @ModuleDefinitionBuilder func definition() -> ModuleDefinition
}

public typealias Module = BaseModule & AnyModule
