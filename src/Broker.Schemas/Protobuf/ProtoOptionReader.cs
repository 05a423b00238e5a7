using System.Globalization;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>
/// Interprets options with their definitions, as protoc does, so that <c>(span).low = 0x1</c> equals
/// <c>(yard.span) = { low: 1 }</c>. Throws a SchemaException for a value that is not in Protobuf's text format.
/// </summary>
/// <param name="scope">Where the names of extensions are looked up.</param>
internal sealed class ProtoOptionReader(ProtoSymbols symbols, string scope, string text, Definitions definitions)
{
    private readonly ProtoLexer _lexer = new(new SchemaSource(null, text));

    /// <summary>Adds the text, "name = value", to the options of a declaration.</summary>
    public void ReadOption(ProtoOptionValue owner)
    {
        for (int depth = 0; ; depth++)
        {
            var (name, field) = ReadName(owner, "(", ")");
            if (_lexer.Accept("="))
            {
                ReadValue(owner, name, field, depth);
                return;
            }

            _lexer.Expect(".");
            owner = owner.Member(name, field);
        }
    }

    private (string Name, ProtoField? Field) ReadName(ProtoOptionValue owner, string open, string close)
    {
        definitions.Add(0);
        var type = owner.Field?.Message;
        if (!_lexer.Accept(open))
        {
            // The text format names a group by its type.
            string plain = _lexer.Identifier();
            var own = type?.ByName.GetValueOrDefault(plain) ?? type?.ByName.GetValueOrDefault(plain.ToLowerInvariant());
            return (own?.Name ?? plain, own);
        }

        string name = _lexer.QualifiedName();
        if (_lexer.Accept("/"))
        {
            string url = ProtoSyntax.Quote($"{name}/{_lexer.QualifiedName()}");
            _lexer.Expect(close);
            owner.Member("type_url", type?.Find(1)).Scalar = url;
            return ("value", ContentOfAny(owner));
        }

        _lexer.Expect(close);
        var extension = type is null ? null : symbols.FindExtension(type, scope, name);
        return ($"({extension?.Name ?? name.TrimStart('.')})", extension);
    }

    private ProtoField? ContentOfAny(ProtoOptionValue owner) =>
        owner.Field?.Message?.WellKnown == "Any" && owner.ScalarOf("type_url") is { } url &&
        symbols.FindMessage(url[(url.LastIndexOf('/') + 1)..].TrimEnd('"')) is { } type
            ? new ProtoField("value", 2, FieldType.Message) { Message = type }
            : null;

    private void ReadValue(ProtoOptionValue owner, string name, ProtoField? field, int depth)
    {
        if (!Nesting.Allows(depth, 2 * SchemaLimits.MaxDeclarationDepth))
        {
            throw _lexer.Error("the option is nested too deeply. Flatten it.");
        }

        if (_lexer.Accept("["))
        {
            for (; !_lexer.Accept("]"); _lexer.Accept(","))
            {
                definitions.Add(0);
                ReadValue(owner, name, field, depth + 1);
            }
        }
        else if (_lexer.Text is "{" or "<")
        {
            ReadMessage(owner.Member(name, field), depth);
        }
        else if (field?.Type == FieldType.Bytes && ContentOfAny(owner) is { } content)
        {
            // A descriptor has the content of an Any as bytes.
            string literal = new ProtoOptionPrinter(symbols, sorted: false).PrintMessage(content, _lexer.Bytes());
            definitions.Bytes += 16L * literal.Length;
            new ProtoOptionReader(symbols, "", literal, definitions).ReadValue(owner, name, content, depth + 1);
        }
        else
        {
            owner.Member(name, field).Scalar = ReadScalar(field);
        }
    }

    private void ReadMessage(ProtoOptionValue message, int depth)
    {
        string close = _lexer.Next() == "{" ? "}" : ">";
        while (!_lexer.Accept(close))
        {
            var (name, field) = ReadName(message, "[", "]");
            _lexer.Accept(":");
            ReadValue(message, name, field, depth + 1);
            _ = _lexer.Accept(",") || _lexer.Accept(";");
        }
    }

    private string ReadScalar(ProtoField? field)
    {
        if (_lexer.Kind == ProtoToken.String)
        {
            return ProtoSyntax.Quote(_lexer.Bytes());
        }

        string sign = _lexer.Accept("-") ? "-" : "";
        bool isInteger = _lexer.TryUnsigned(out ulong integer);
        string word = _lexer.Kind == ProtoToken.Number ? _lexer.Next() : _lexer.QualifiedName();
        word = isInteger ? $"{integer}" : word;
        return field?.Type switch
        {
            FieldType.Bool => word is "true" or "True" or "t" ? "1" : word is "false" or "False" or "f" ? "0" : word,
            FieldType.Float or FieldType.Double => Float(field.Type, sign + word),
            FieldType.Enum when field.Enum!.Numbers.TryGetValue(word, out int number) => $"{number}",
            _ => word == "0" ? word : sign + word,
        };
    }

    /// <summary>One spelling of a float or double, with the precision of its type.</summary>
    public static string Float(FieldType type, string literal) =>
        double.TryParse(literal.TrimEnd('f', 'F'), NumberStyles.Float, CultureInfo.InvariantCulture, out double value)
            ? ProtoSyntax.Float(type == FieldType.Float ? (float)value : value)
            : literal.ToLowerInvariant();
}
