<linker>
  <!-- Members that RocksDbSharp reaches only by reflection or from the code that it generates. -->
  <assembly fullname="RocksDbSharp">
    <type fullname="NativeImport.INativeLibImporter" />
    <type fullname="NativeImport.NativeFunctionMissingException" />
    <type fullname="RocksDbSharp.Native">
      <method name=".ctor" />
    </type>
  </assembly>
</linker>
