// Stands in for what the modules use of UIKit, and of Apple's Foundation.
@_exported import Foundation

public struct UIBackgroundTaskIdentifier: Equatable {
  public static let invalid = UIBackgroundTaskIdentifier()
}

public class UIApplication {
  public static let shared = UIApplication()
  public func beginBackgroundTask(withName: String?, expirationHandler: (() -> Void)? = nil) -> UIBackgroundTaskIdentifier { .invalid }
  public func endBackgroundTask(_ identifier: UIBackgroundTaskIdentifier) {}
}

open class UIViewController {
  public init() {}
  public func present(_ controller: UIViewController, animated: Bool, completion: (() -> Void)? = nil) {}
}

extension URLResourceValues {
  public var isExcludedFromBackup: Bool? {
    get { nil }
    set {}
  }
}
