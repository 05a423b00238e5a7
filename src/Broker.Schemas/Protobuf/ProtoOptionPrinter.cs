using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>Prints options as "name = value". Encoded custom options without a known definition are dropped.</summary>
internal sealed class ProtoOptionPrinter(ProtoSymbols symbols, bool sorted, bool withExtensions = true)
{
    private const int UninterpretedNumber = 999;

    private long _printed;

    public List<string> Print(string typeName, IMessage? options, IEnumerable<UninterpretedOption>? custom)
    {
        if (options is null)
        {
            return [];
        }

        var others = (custom ?? []).Select(option => (Name: NameOf(option), Value: ValueOf(option)))
            .Where(option => withExtensions || !option.Name.StartsWith('(') ||
                option.Name.StartsWith("(confluent.", StringComparison.Ordinal));
        var all = Decode(ProtoBuiltIns.Descriptor(typeName), options.ToByteArray(), 0).Concat(
            sorted ? others.OrderBy(option => option.Name, StringComparer.Ordinal) : others);
        return [.. all.Select(option => $"{option.Name} = {option.Value}")];
    }

    /// <summary>An encoded message in the text format, or its bytes in quotes if they are invalid.</summary>
    public string PrintMessage(ProtoField field, byte[] bytes)
    {
        var value = new ProtoValue(field.Number, field.Wire, 0, bytes);
        return IsValid(field, value) ? Literal(field, value, 0) : ProtoSyntax.Quote(bytes);
    }

    private static string NameOf(UninterpretedOption option) =>
        string.Join('.', option.Name.Select(part => part.IsExtension ? $"({part.NamePart_})" : part.NamePart_));

    private static string ValueOf(UninterpretedOption option) => option switch
    {
        { HasStringValue: true } => ProtoSyntax.Quote(option.StringValue.Span),
        { HasPositiveIntValue: true } => $"{option.PositiveIntValue}",
        { HasNegativeIntValue: true } => $"{option.NegativeIntValue}",
        { HasDoubleValue: true } => ProtoSyntax.Float(option.DoubleValue),
        { HasIdentifierValue: true } => option.IdentifierValue,
        _ => option.AggregateValue.Length == 0 ? "{}" : $"{{ {option.AggregateValue} }}",
    };

    /// <summary>At depth 0 the names are those of options; deeper ones are in the text format.</summary>
    private List<(string Name, string Value)> Decode(ProtoMessage type, ReadOnlyMemory<byte> bytes, int depth)
    {
        List<(string Name, string Value)> options = [];
        foreach (var value in ProtoScalars.Read(bytes).OrderBy(value => value.Number))
        {
            var own = type.Find(value.Number);
            var field = own ?? symbols.Extensions.GetValueOrDefault((type.FullName, value.Number));
            if (field is null || (own is not null && depth == 0 && value.Number == UninterpretedNumber) ||
                !IsValid(field, value))
            {
                continue;
            }

            string name = own is not null ? field.Name : depth == 0 ? $"({field.Name})" : $"[{field.Name}]";
            if (name == "features" && depth == 0 && field.Message?.WellKnown == "FeatureSet")
            {
                options.AddRange(
                    Decode(field.Message, value.Bytes, 0).Select(each => ($"{name}.{each.Name}", each.Value)));
                continue;
            }

            foreach (var item in ProtoScalars.Unpack(field, value))
            {
                options.Add((name, Literal(field, item, depth)));
                _printed += name.Length + (field.Message is null ? options[^1].Value.Length : 2);
                if (_printed > SchemaLimits.MaxSchemaBytes)
                {
                    throw SchemaSource.TooLarge("The text of the schema's options");
                }
            }
        }

        return options;
    }

    /// <summary>The descriptor's validation saw custom options only as unknown fields.</summary>
    private static bool IsValid(ProtoField field, ProtoValue value)
    {
        var budget = new WorkBudget(value.Bytes.Length);
        return value.Wire == field.Wire
            ? field.Message is null || ProtoValidator.Check(field.Message, value.Bytes.Span, ref budget) is null
            : value.Wire == ProtoWire.Bytes && field.IsNumeric &&
                ProtoValidator.Packed(field, value.Bytes.Span) is null;
    }

    private string Literal(ProtoField field, ProtoValue value, int depth)
    {
        if (field.Message is null)
        {
            return field.Type switch
            {
                FieldType.String or FieldType.Bytes => ProtoSyntax.Quote(value.Bytes.Span),
                FieldType.Bool => value.Bits == 0 ? "false" : "true",
                FieldType.Float or FieldType.Double => ProtoSyntax.Float(ProtoScalars.ToFloat(field.Type, value.Bits)),
                _ => field.Enum?.Names.GetValueOrDefault((int)value.Bits) ??
                    $"{ProtoScalars.ToInteger(field.Type, value.Bits)}",
            };
        }

        if (!Nesting.Allows(depth, SchemaLimits.MaxDeclarationDepth))
        {
            throw new SchemaException(
                $"An option is nested more than {SchemaLimits.MaxDeclarationDepth} deep. Flatten or remove it.");
        }

        var text = new StringBuilder("{");
        foreach (var (name, inner) in Decode(field.Message, value.Bytes, depth + 1))
        {
            text.Append(' ').Append(name).Append(": ").Append(inner);
        }

        return text.Append(" }").ToString();
    }
}
