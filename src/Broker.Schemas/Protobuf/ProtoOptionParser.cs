using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>
/// Parses options. Those of descriptor.proto are set in the descriptor. Custom ones do not affect payloads, and stay
/// uninterpreted, so they need no definition.
/// </summary>
internal sealed class ProtoOptionParser(ProtoLexer lexer, Definitions definitions)
{
    /// <summary>Parses "name = value" into the options message of the named type.</summary>
    public void Parse(string typeName, IMessage options, RepeatedField<UninterpretedOption> custom)
    {
        definitions.Add(0);
        int start = lexer.Offset;
        var option = new UninterpretedOption();
        do
        {
            option.Name.Add(ParseNamePart("(", ")"));
        }
        while (option.Name.Count < SchemaLimits.MaxDeclarationDepth && lexer.Accept("."));

        lexer.Expect("=");
        var type = ProtoBuiltIns.Descriptor(typeName);
        bool mayRepeat = option.Name[0].IsExtension ||
            type.ByName.GetValueOrDefault(option.Name[0].NamePart_) is { IsRepeated: true };
        if (!mayRepeat || !lexer.Accept("["))
        {
            Assign(type, option, options, custom, start);
            return;
        }

        // Confluent's parser takes a list, as in tags = ["a", "b"], where protoc wants the option repeated.
        for (; !lexer.Accept("]"); lexer.Accept(","))
        {
            definitions.Add(16L * option.CalculateSize());
            Assign(type, option.Clone(), options, custom, start);
        }
    }

    /// <summary>Parses a field's default into the text that a descriptor holds.</summary>
    public string ParseDefault(FieldDescriptorProto field) => !field.HasType ? lexer.Identifier() : field.Type switch
    {
        FieldType.String => lexer.String(),
        FieldType.Bytes => ProtoSyntax.Escape(lexer.Bytes(), keepUnicode: false),
        FieldType.Bool => Boolean() ? "true" : "false",
        FieldType.Float or FieldType.Double => ProtoSyntax.Float(lexer.Accept("-") ? -lexer.Float() : lexer.Float()),
        FieldType.Group => throw lexer.Error("a group cannot have a default. Remove it."),
        _ => $"{lexer.Integer(ProtoScalars.RangeOf(field.Type).Min, ProtoScalars.RangeOf(field.Type).Max)}",
    };

    private void Assign(
        ProtoMessage type,
        UninterpretedOption option,
        IMessage options,
        RepeatedField<UninterpretedOption> custom,
        int start)
    {
        string first = option.Name[0].NamePart_;
        bool isCustom = option.Name.Any(part => part.IsExtension) || (lexer.Text == "{" && first != "features");
        if (isCustom || (first == "feature_support" && option.Name.Count == 2 && type.ByName.ContainsKey(first)))
        {
            ParseValue(option);
            custom.Add(option);
        }
        else if (option.Name.Count == 1 && lexer.Accept("{"))
        {
            // Features in braces are stored as if each were an option of its own.
            while (!lexer.Accept("}"))
            {
                int at = lexer.Offset;
                var feature = new UninterpretedOption { Name = { option.Name[0], ParseNamePart("[", "]") } };
                definitions.Add(0);
                lexer.Accept(":");
                Assign(type, feature, options, custom, at);
                _ = lexer.Accept(",") || lexer.Accept(";");
            }
        }
        else
        {
            var bytes = new ByteWriter();
            Encode(type, option.Name, 0, bytes, start);
            options.MergeFrom(bytes.Written);
        }
    }

    private UninterpretedOption.Types.NamePart ParseNamePart(string open, string close)
    {
        bool extension = lexer.Accept(open);
        string name = extension ? lexer.QualifiedName() : lexer.Identifier();
        if (extension)
        {
            lexer.Expect(close);
        }

        return new() { NamePart_ = name, IsExtension = extension };
    }

    private bool Boolean() =>
        lexer.Text is "true" or "false" ? lexer.Next() == "true" : throw lexer.Expected("true or false");

    private void Encode(
        ProtoMessage? type, IList<UninterpretedOption.Types.NamePart> path, int index, ByteWriter bytes, int start)
    {
        string name = path[index].NamePart_;
        var field = type?.ByName.GetValueOrDefault(name);
        if (field is null || field.Name != name || (field.Message is null) != (index == path.Count - 1) ||
            (field.Message is not null && name != "features"))
        {
            throw lexer.Error(
                $"'{Excerpt.Of(string.Join('.', path.Select(part => part.NamePart_)))}' is not an option with a " +
                "single value here. Check its spelling and place; the name of a custom option needs parentheses.",
                start);
        }

        bytes.WriteVarint(ProtoScalars.Tag(field.Number, field.Wire));
        int content = bytes.Length;
        if (field.Message is not null)
        {
            Encode(field.Message, path, index + 1, bytes, start);
        }
        else if (field.Enum is { } values)
        {
            bytes.WriteVarint(values.Numbers.TryGetValue(lexer.Text, out int number)
                ? (ulong)number
                : throw lexer.Expected($"one of {Excerpt.List(values.Numbers.Keys)}"));
            lexer.Next();
        }
        else if (field.Type == FieldType.Bool)
        {
            bytes.WriteVarint(Boolean() ? 1u : 0u);
        }
        else
        {
            bytes.Write(Encoding.UTF8.GetBytes(lexer.String()));
        }

        if (field.Wire == ProtoWire.Bytes)
        {
            bytes.InsertLength(content);
        }
    }

    private void ParseValue(UninterpretedOption option)
    {
        if (lexer.Kind == ProtoToken.String)
        {
            option.StringValue = ByteString.CopyFrom(lexer.Bytes());
        }
        else if (lexer.Kind == ProtoToken.Identifier)
        {
            option.IdentifierValue = lexer.QualifiedName();
        }
        else if (lexer.Accept("{"))
        {
            option.AggregateValue = ParseAggregate();
        }
        else
        {
            bool negative = !lexer.Accept("+") && lexer.Accept("-");
            if (!lexer.TryUnsigned(out ulong magnitude) || (negative && magnitude > 1UL << 63))
            {
                option.DoubleValue = negative ? -lexer.Float() : lexer.Float();
                return;
            }

            lexer.Next();
            if (negative)
            {
                option.NegativeIntValue = unchecked(-(long)magnitude);
            }
            else
            {
                option.PositiveIntValue = magnitude;
            }
        }
    }

    /// <summary>Copies the tokens up to the closing brace with uniform spacing.</summary>
    private string ParseAggregate()
    {
        var text = new StringBuilder();
        string previous = "[";
        for (int depth = 1; (depth += lexer.Text == "{" ? 1 : lexer.Text == "}" ? -1 : 0) > 0;)
        {
            if (lexer.Kind == ProtoToken.End)
            {
                throw lexer.Expected("'}'");
            }

            bool joined = lexer.Text is ":" or "," or ";" or "]" || previous is "-" or "[" ||
                (lexer.Text == "." && ProtoSyntax.IsIdentifier(previous)) ||
                (previous == "." && lexer.Kind == ProtoToken.Identifier);
            previous = lexer.Kind == ProtoToken.String ? ProtoSyntax.Quote(lexer.Bytes()) : lexer.Next();
            text.Append(joined ? "" : " ").Append(previous);
        }

        lexer.Next();
        return text.ToString();
    }
}
