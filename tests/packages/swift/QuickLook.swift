// Stands in for what the modules use of Quick Look.
import UIKit

public protocol QLPreviewItem {}
extension NSURL: QLPreviewItem {}

public protocol QLPreviewControllerDataSource: AnyObject {
  func numberOfPreviewItems(in controller: QLPreviewController) -> Int
  func previewController(_ controller: QLPreviewController, previewItemAt index: Int) -> QLPreviewItem
}

public class QLPreviewController: UIViewController {
  public weak var dataSource: QLPreviewControllerDataSource?
  public class func canPreview(_ item: QLPreviewItem) -> Bool { true }
}
