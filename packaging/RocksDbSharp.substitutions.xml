<linker>
  <!-- This constructor only searches for the native library, first in the working directory. RocksLibrary sets Native.Instance instead. -->
  <assembly fullname="RocksDbSharp">
    <type fullname="RocksDbSharp.Native">
      <method signature="System.Void .cctor()" body="stub" />
    </type>
  </assembly>
</linker>
