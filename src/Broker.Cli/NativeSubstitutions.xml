<linker>
  <assembly fullname="MessagePack">
    <!-- Every call passes its options. The default ones emit IL, which the executable cannot run. -->
    <type fullname="MessagePack.MessagePackSerializer">
      <method signature="MessagePack.MessagePackSerializerOptions get_DefaultOptions()" body="remove" />
    </type>
    <!-- This initializer looks up members of ReadOnlySpan<byte> by name. The compiler would then generate them, and
         an ArraySegment<T>, for the element type of every span. -->
    <type fullname="MessagePack.Internal.DynamicObjectTypeBuilder">
      <method signature="System.Void .cctor()" body="remove" />
    </type>
  </assembly>
</linker>
