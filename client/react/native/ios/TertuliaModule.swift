// Background time and Quick Look, which no Expo library offers. src/provider/expo/native-module.ts is the other side.
// tests/packages/swift-types type-checks this file. Xcode has not built it.

import ExpoModulesCore
import QuickLook
import UIKit

public final class TertuliaModule: Module {
  // Both are used only on the main queue.
  private var backgroundTasks: [String: UIBackgroundTaskIdentifier] = [:]
  // The controller holds its data source weakly.
  private var previewSource: PreviewSource?

  public func definition() -> ModuleDefinition {
    Name("Tertulia")

    AsyncFunction("beginBackgroundTime") { (id: String) in
      // iOS terminates an app that has not ended the task when its time is up.
      self.backgroundTasks[id] = UIApplication.shared.beginBackgroundTask(withName: "Tertulia") {
        self.endBackgroundTime(id)
      }
    }
    .runOnQueue(.main)

    AsyncFunction("endBackgroundTime") { (id: String) in
      self.endBackgroundTime(id)
    }
    .runOnQueue(.main)

    AsyncFunction("preview") { (url: URL) -> Bool in
      guard FileSystemUtilities.isReadableFile(self.appContext, url),
        QLPreviewController.canPreview(url as NSURL),
        let presenter = self.appContext?.utilities?.currentViewController()
      else {
        return false
      }
      let source = PreviewSource(url: url)
      self.previewSource = source
      let controller = QLPreviewController()
      controller.dataSource = source
      presenter.present(controller, animated: true)
      return true
    }
    .runOnQueue(.main)
  }

  private func endBackgroundTime(_ id: String) {
    if let task = backgroundTasks.removeValue(forKey: id), task != .invalid {
      UIApplication.shared.endBackgroundTask(task)
    }
  }
}

private final class PreviewSource: NSObject, QLPreviewControllerDataSource {
  private let url: URL

  init(url: URL) {
    self.url = url
    super.init()
  }

  func numberOfPreviewItems(in controller: QLPreviewController) -> Int {
    return 1
  }

  func previewController(_ controller: QLPreviewController, previewItemAt index: Int) -> QLPreviewItem {
    return url as NSURL
  }
}
