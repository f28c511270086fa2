require 'json'

package = JSON.parse(File.read(File.join(__dir__, 'package.json')))

Pod::Spec.new do |s|
  s.name             = 'TertuliaEncryption'
  s.version          = package['version']
  s.summary          = package['description']
  s.license          = package['license']
  s.author           = 'Tertulia'
  s.homepage         = "https://www.npmjs.com/package/#{package['name']}"
  s.platforms        = { :ios => '16.4' }
  s.swift_version    = '5.9'
  # CocoaPods requires a source, and uses the installed folder instead.
  s.source           = { git: '' }
  s.static_framework = true

  s.dependency 'ExpoModulesCore'

  s.source_files = 'ios/*.swift', 'engine/tertulia_vodozemac.h'
  s.vendored_frameworks = 'engine/TertuliaVodozemac.xcframework'
  s.pod_target_xcconfig = { 'DEFINES_MODULE' => 'YES' }
end
