using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

internal enum ProtoWire
{
    Varint,
    Fixed64,
    Bytes,
    StartGroup,
    EndGroup,
    Fixed32,
}

/// <summary>A message type with its field types resolved. Only the linker changes it.</summary>
internal sealed class ProtoMessage(string fullName)
{
    private ProtoField?[] _byNumber = [];
    private Dictionary<int, ProtoField>? _sparse;

    /// <summary>Stands for the type of an unknown group.</summary>
    public static ProtoMessage Unknown { get; } = new("");

    public string FullName { get; } = fullName;

    /// <summary>In the order of their numbers.</summary>
    public ProtoField[] Fields { get; private set; } = [];

    public ProtoField[] Required { get; private set; } = [];

    /// <summary>The fields whose absence means an empty value.</summary>
    public ProtoField[] Implicit { get; private set; } = [];

    /// <summary>The fields by their names and JSON names.</summary>
    public Dictionary<string, ProtoField> ByName { get; } = [];

    public List<ProtoMessage> Nested { get; } = [];

    /// <summary>The nested messages without the entry types of maps.</summary>
    public List<ProtoMessage> Declared { get; } = [];

    public bool IsMapEntry { get; init; }

    /// <summary>The simple name of a message in the built-in google/protobuf files, and otherwise null.</summary>
    public string? WellKnown { get; init; }

    public ProtoField? Find(int number) =>
        (uint)number < (uint)_byNumber.Length ? _byNumber[number] : _sparse?.GetValueOrDefault(number);

    public void SetFields(IEnumerable<ProtoField> fields)
    {
        Fields = [.. fields.OrderBy(field => field.Number)];
        Required = Array.FindAll(Fields, field => field.IsRequired);
        Implicit = Array.FindAll(Fields, field => !field.HasPresence);
        _byNumber = new ProtoField?[Fields.Length == 0 ? 0 : Math.Min(Fields[^1].Number + 1, (4 * Fields.Length) + 16)];
        foreach (var field in Fields)
        {
            ByName[field.Name] = field;
            if (field.Number < _byNumber.Length)
            {
                _byNumber[field.Number] = field;
            }
            else
            {
                (_sparse ??= [])[field.Number] = field;
            }
        }

        // In proto2, two fields may have the same JSON name.
        foreach (var field in Fields.Where(field => !ByName.TryAdd(field.JsonName, field)))
        {
            field.JsonName = field.Name;
        }

        for (int i = 0; i < Required.Length; i++)
        {
            Required[i].RequiredIndex = i;
        }
    }
}

internal sealed class ProtoField(string name, int number, FieldType type)
{
    /// <summary>The full name of an extension.</summary>
    public string Name { get; } = name;

    public string JsonName { get; set; } = name;

    public int Number { get; } = number;

    public FieldType Type { get; } = type;

    public ProtoWire Wire { get; } = type switch
    {
        FieldType.Double or FieldType.Fixed64 or FieldType.Sfixed64 => ProtoWire.Fixed64,
        FieldType.Float or FieldType.Fixed32 or FieldType.Sfixed32 => ProtoWire.Fixed32,
        FieldType.String or FieldType.Bytes or FieldType.Message => ProtoWire.Bytes,
        FieldType.Group => ProtoWire.StartGroup,
        _ => ProtoWire.Varint,
    };

    public bool IsRepeated { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>Whether its text starts with optional, required or repeated.</summary>
    public bool HasLabel { get; init; }

    public int RequiredIndex { get; set; }

    /// <summary>Whether writers pack the field. Readers accept both forms.</summary>
    public bool IsPacked { get; init; }

    public bool HasPresence { get; init; }

    /// <summary>Whether it is an option that protoc leaves out of the descriptors in generated code.</summary>
    public bool IsSourceOnly { get; init; }

    public string? Oneof { get; init; }

    public ProtoMessage? Message { get; init; }

    public ProtoEnum? Enum { get; init; }

    public bool IsNumeric => Wire is not (ProtoWire.Bytes or ProtoWire.StartGroup);

    public bool IsMap => IsRepeated && Message is { IsMapEntry: true };

    public string TypeName => IsMap
        ? "map"
        : Excerpt.Of(Message?.FullName ?? Enum?.FullName ?? ProtoSyntax.NameOf(Type));
}

/// <summary>An enum type. A closed one, as in proto2, has no values besides its declared ones.</summary>
internal sealed class ProtoEnum(string fullName, bool isClosed)
{
    public string FullName { get; } = fullName;

    public bool IsClosed { get; } = isClosed;

    public bool IsNullValue => FullName == "google.protobuf.NullValue";

    public Dictionary<int, string> Names { get; } = [];

    public Dictionary<string, int> Numbers { get; } = [];
}
