using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace Broker.Schemas;

/// <summary>Parses .proto text into the descriptor that protoc would build, with type names unresolved.</summary>
internal sealed class ProtoParser
{
    private readonly ProtoLexer _lexer;
    private readonly ProtoOptionParser _options;
    private readonly Definitions _definitions;
    private readonly ProtoFile _result;
    private readonly FileDescriptorProto _file = new();

    private ProtoParser(SchemaSource source, Definitions definitions)
    {
        _lexer = new ProtoLexer(source);
        _options = new ProtoOptionParser(_lexer, definitions);
        _definitions = definitions;
        _result = new ProtoFile(source, _file);
    }

    public static ProtoFile Parse(SchemaSource source, Definitions definitions)
    {
        var parser = new ProtoParser(source, definitions);
        parser.ParseSyntax();
        while (parser._lexer.Kind != ProtoToken.End)
        {
            parser.ParseTopLevel();
        }

        return parser._result;
    }

    /// <summary>Notes where a declaration starts.</summary>
    private T Here<T>(T declaration)
        where T : class
    {
        _definitions.Add(0);
        _result.Offsets[declaration] = _lexer.Offset;
        return declaration;
    }

    private void ParseSyntax()
    {
        if (_lexer.Text is not ("syntax" or "edition"))
        {
            return;
        }

        string keyword = _lexer.Next();
        _lexer.Expect("=");
        int at = _lexer.Offset;
        string value = _lexer.String();
        _file.Syntax = (keyword, value) switch
        {
            ("syntax", "proto2" or "proto3") => value,
            ("edition", "2023" or "2024") => "editions",
            _ => throw _lexer.Error(
                $"{keyword} '{Excerpt.Of(value)}' is not supported. Use proto2, proto3, or edition 2023 or 2024.", at),
        };
        if (keyword == "edition")
        {
            _file.Edition = value == "2023" ? Edition._2023 : Edition._2024;
        }

        _lexer.Expect(";");
    }

    private void ParseTopLevel()
    {
        if (_lexer.Accept("package"))
        {
            Here(_file);
            _file.Package = _file.HasPackage
                ? throw _lexer.Error("the file has two packages. Remove one.")
                : _lexer.QualifiedName();
        }
        else if (_lexer.Text == "import" && _lexer.Peek(1) == "option")
        {
            _lexer.Next();
            NextOfEdition2024();
            _file.OptionDependency.Add(Here(_lexer.String()));
        }
        else if (_lexer.Accept("import"))
        {
            var marked = _lexer.Accept("public") ? _file.PublicDependency
                : _lexer.Accept("weak") ? _file.WeakDependency : null;
            marked?.Add(_file.Dependency.Count);
            int at = _lexer.Offset;
            _file.Dependency.Add(Here(_lexer.String()));
            _result.Offsets[_file.Dependency[^1]] = at;
        }
        else if (_lexer.Accept("option"))
        {
            _options.Parse("FileOptions", _file.Options ??= new(), _file.Options.UninterpretedOption);
        }
        else if (_lexer.Accept("service"))
        {
            _file.Service.Add(ParseService());
            return;
        }
        else if (TryParseType(_file.MessageType, _file.EnumType, _file.Extension, 1))
        {
            return;
        }
        else if (_lexer.Text != ";")
        {
            throw _lexer.Expected("message, enum, service, extend, import, package or option");
        }

        _lexer.Expect(";");
    }

    private string NextOfEdition2024() => _file.Edition == Edition._2024
        ? _lexer.Next()
        : throw _lexer.Error($"'{_lexer.Text}' needs edition 2024 here. Remove it, or change the edition.");

    /// <summary>The same words can be a field's type and name, as in "local message = 1".</summary>
    private SymbolVisibility? ParseVisibility() =>
        _lexer.Text is not ("export" or "local") || _lexer.Peek(1) is not ("message" or "enum") || _lexer.Peek(2) == "="
            ? null
            : NextOfEdition2024() == "local" ? SymbolVisibility.VisibilityLocal : SymbolVisibility.VisibilityExport;

    private bool TryParseType(
        RepeatedField<DescriptorProto> messages,
        RepeatedField<EnumDescriptorProto> enums,
        RepeatedField<FieldDescriptorProto> extensions,
        int depth)
    {
        var visibility = ParseVisibility();
        if (_lexer.Accept("message"))
        {
            var message = Here<DescriptorProto>(visibility is { } given ? new() { Visibility = given } : new());
            message.Name = _lexer.Identifier();
            messages.Add(ParseBody(message, depth));
        }
        else if (_lexer.Accept("enum"))
        {
            enums.Add(ParseEnum(visibility));
        }
        else if (_lexer.Accept("extend"))
        {
            string extendee = _lexer.QualifiedName();
            for (_lexer.Expect("{"); NextStatement();)
            {
                extensions.Add(ParseField(new FieldDescriptorProto { Extendee = extendee }, messages, depth));
            }
        }
        else
        {
            return false;
        }

        return true;
    }

    /// <summary>False once it has read the brace that closes a block.</summary>
    private bool NextStatement()
    {
        while (_lexer.Accept(";"))
        {
        }

        return _lexer.Kind == ProtoToken.End ? throw _lexer.Expected("'}'") : !_lexer.Accept("}");
    }

    private DescriptorProto ParseBody(DescriptorProto message, int depth)
    {
        if (!Nesting.Allows(depth, SchemaLimits.MaxDeclarationDepth))
        {
            throw _lexer.Error(ProtoLinker.TooDeep);
        }

        for (_lexer.Expect("{"); NextStatement();)
        {
            if (_lexer.Accept("option"))
            {
                _options.Parse("MessageOptions", message.Options ??= new(), message.Options.UninterpretedOption);
                _lexer.Expect(";");
            }
            else if (_lexer.Accept("oneof"))
            {
                ParseOneof(message, depth);
            }
            else if (_lexer.Accept("reserved"))
            {
                ParseReserved(message.ReservedName, 1, ProtoSyntax.MaxFieldNumber, (first, last) =>
                    message.ReservedRange.Add(
                        new DescriptorProto.Types.ReservedRange { Start = first, End = last + 1 }));
            }
            else if (_lexer.Accept("extensions"))
            {
                ParseExtensionRanges(message);
            }
            else if (!TryParseType(message.NestedType, message.EnumType, message.Extension, depth + 1))
            {
                message.Field.Add(ParseField(new FieldDescriptorProto(), message.NestedType, depth + 1));
            }
        }

        // A descriptor puts each optional field of proto3 into a oneof of its own. A repeated name, which the linker
        // refuses, gets none: each would search longer than the last.
        HashSet<string> taken =
            [.. message.Field.Select(each => each.Name), .. message.OneofDecl.Select(each => each.Name)];
        foreach (var field in message.Field.Where(field => field.Proto3Optional).DistinctBy(field => field.Name))
        {
            string name = field.Name.StartsWith('_') ? field.Name : "_" + field.Name;
            while (!taken.Add(name))
            {
                name = "X" + name;
            }

            field.OneofIndex = message.OneofDecl.Count;
            message.OneofDecl.Add(new OneofDescriptorProto { Name = name });
        }

        return message;
    }

    private void ParseOneof(DescriptorProto message, int depth)
    {
        var oneof = Here(new OneofDescriptorProto());
        oneof.Name = _lexer.Identifier();
        for (_lexer.Expect("{"); NextStatement();)
        {
            if (_lexer.Accept("option"))
            {
                _options.Parse("OneofOptions", oneof.Options ??= new(), oneof.Options.UninterpretedOption);
                _lexer.Expect(";");
                continue;
            }

            var field = new FieldDescriptorProto { OneofIndex = message.OneofDecl.Count };
            message.Field.Add(ParseField(field, message.NestedType, depth + 1));
        }

        message.OneofDecl.Add(oneof);
    }

    private FieldDescriptorProto ParseField(FieldDescriptorProto field, RepeatedField<DescriptorProto> types, int depth)
    {
        bool map = ParseLabel(Here(field));
        var inner = map ? ParseMapEntry() : _lexer.Accept("group") ? Here(new DescriptorProto()) : null;
        if (inner is null)
        {
            ParseFieldType(field);
        }

        field.Name = _lexer.Identifier();
        if (inner is not null)
        {
            field.TypeName = inner.Name = map ? ProtoSyntax.MapEntryName(field.Name) : field.Name;
            field.Type = map ? FieldType.Message : FieldType.Group;
            field.Name = map ? field.Name : field.Name.ToLowerInvariant();
            types.Add(inner);
        }

        _lexer.Expect("=");
        field.Number = (int)_lexer.Integer(1, ProtoSyntax.MaxFieldNumber);
        ParseBracketed(() => ParseFieldOption(field));
        if (inner is not null && !map)
        {
            ParseBody(inner, depth);
        }
        else
        {
            _lexer.Expect(";");
        }

        return field;
    }

    /// <summary>Returns whether the field is a map.</summary>
    private bool ParseLabel(FieldDescriptorProto field)
    {
        string? label = _lexer.Text is "optional" or "required" or "repeated" ? _lexer.Next() : null;
        bool map = _lexer.Text == "map" && _lexer.Peek(1) == "<";
        string? problem = label switch
        {
            _ when field.HasOneofIndex => label is null && !map
                ? null
                : "a field of a oneof cannot have a label or be a map. Move it out, or remove the label.",
            _ when map => label is null && !field.HasExtendee
                ? null
                : "a map cannot have a label or be an extension. Make it a plain field.",
            null when _result.IsProto2 =>
                "in proto2 a field needs a label. Add optional, or start the file with syntax = \"proto3\";",
            "optional" or "required" when _result.IsEditions =>
                "editions have no optional or required label. Use features.field_presence.",
            _ => null,
        };
        field.Label = problem is not null ? throw _result.Error(field, problem)
            : map || label == "repeated" ? Label.Repeated
            : label == "required" ? Label.Required : Label.Optional;
        if (label == "optional" && _result.IsProto3)
        {
            field.Proto3Optional = true;
        }

        return map;
    }

    private void ParseFieldType(FieldDescriptorProto field)
    {
        string name = _lexer.QualifiedName();
        if (ProtoSyntax.Scalars.TryGetValue(name, out var type))
        {
            field.Type = type;
        }
        else
        {
            field.TypeName = name;
        }
    }

    private DescriptorProto ParseMapEntry()
    {
        var entry = Here(new DescriptorProto { Options = new MessageOptions { MapEntry = true } });
        _lexer.Next();
        foreach (var (before, name) in new[] { ("<", "key"), (",", "value") })
        {
            _lexer.Expect(before);
            entry.Field.Add(
                Here(new FieldDescriptorProto { Name = name, Number = entry.Field.Count + 1, Label = Label.Optional }));
            ParseFieldType(entry.Field[^1]);
        }

        _lexer.Expect(">");
        return entry;
    }

    private void ParseFieldOption(FieldDescriptorProto field)
    {
        if (_lexer.Accept("default"))
        {
            _lexer.Expect("=");
            field.DefaultValue = _options.ParseDefault(field);
        }
        else if (_lexer.Accept("json_name"))
        {
            _lexer.Expect("=");
            field.JsonName = _lexer.String();
        }
        else
        {
            _options.Parse("FieldOptions", field.Options ??= new(), field.Options.UninterpretedOption);
        }
    }

    private void ParseBracketed(Action parseOption)
    {
        if (_lexer.Accept("["))
        {
            do
            {
                parseOption();
            }
            while (_lexer.Accept(","));

            _lexer.Expect("]");
        }
    }

    private void ParseExtensionRanges(DescriptorProto message)
    {
        ParseRanges(1, ProtoSyntax.MaxFieldNumber, (first, last) =>
            message.ExtensionRange.Add(new DescriptorProto.Types.ExtensionRange { Start = first, End = last + 1 }));

        // These options only tell protoc which extensions to allow, and are dropped.
        var options = new ExtensionRangeOptions();
        ParseBracketed(() => _options.Parse("ExtensionRangeOptions", options, options.UninterpretedOption));
        _lexer.Expect(";");
    }

    private void ParseReserved(RepeatedField<string> names, int min, int max, Action<int, int> addRange)
    {
        if (_lexer.Kind is ProtoToken.String or ProtoToken.Identifier)
        {
            do
            {
                _definitions.Add(0);
                string name = _lexer.Kind == ProtoToken.String ? _lexer.String() : _lexer.Identifier();
                names.Add(ProtoSyntax.IsIdentifier(name) ? name : throw _lexer.Error(ProtoLinker.InvalidName(name)));
            }
            while (_lexer.Accept(","));
        }
        else
        {
            ParseRanges(min, max, addRange);
        }

        _lexer.Expect(";");
    }

    private void ParseRanges(int min, int max, Action<int, int> add)
    {
        do
        {
            _definitions.Add(0);
            int first = (int)_lexer.Integer(min, max);
            add(first, !_lexer.Accept("to") ? first : _lexer.Accept("max") ? max : (int)_lexer.Integer(first, max));
        }
        while (_lexer.Accept(","));
    }

    private EnumDescriptorProto ParseEnum(SymbolVisibility? visibility)
    {
        var type = Here<EnumDescriptorProto>(visibility is { } given ? new() { Visibility = given } : new());
        type.Name = _lexer.Identifier();
        for (_lexer.Expect("{"); NextStatement();)
        {
            if (_lexer.Accept("reserved"))
            {
                ParseReserved(type.ReservedName, int.MinValue, int.MaxValue, (first, last) => type.ReservedRange.Add(
                    new EnumDescriptorProto.Types.EnumReservedRange { Start = first, End = last }));
                continue;
            }

            if (_lexer.Accept("option"))
            {
                _options.Parse("EnumOptions", type.Options ??= new(), type.Options.UninterpretedOption);
            }
            else
            {
                var value = Here(new EnumValueDescriptorProto());
                value.Name = _lexer.Identifier();
                _lexer.Expect("=");
                value.Number = (int)_lexer.Integer(int.MinValue, int.MaxValue);
                ParseBracketed(() =>
                    _options.Parse("EnumValueOptions", value.Options ??= new(), value.Options.UninterpretedOption));
                type.Value.Add(value);
            }

            _lexer.Expect(";");
        }

        return type;
    }

    private ServiceDescriptorProto ParseService()
    {
        var service = Here(new ServiceDescriptorProto());
        service.Name = _lexer.Identifier();
        for (_lexer.Expect("{"); NextStatement();)
        {
            if (_lexer.Accept("option"))
            {
                _options.Parse("ServiceOptions", service.Options ??= new(), service.Options.UninterpretedOption);
                _lexer.Expect(";");
            }
            else
            {
                service.Method.Add(ParseMethod());
            }
        }

        return service;
    }

    private MethodDescriptorProto ParseMethod()
    {
        _lexer.Expect("rpc");
        var method = Here(new MethodDescriptorProto());
        method.Name = _lexer.Identifier();
        _lexer.Expect("(");
        (method.ClientStreaming, method.InputType) = (_lexer.Accept("stream"), _lexer.QualifiedName());
        _lexer.Expect(")");
        _lexer.Expect("returns");
        _lexer.Expect("(");
        (method.ServerStreaming, method.OutputType) = (_lexer.Accept("stream"), _lexer.QualifiedName());
        _lexer.Expect(")");
        if (!_lexer.Accept(";"))
        {
            for (_lexer.Expect("{"); NextStatement(); _lexer.Expect(";"))
            {
                _lexer.Expect("option");
                _options.Parse("MethodOptions", method.Options ??= new(), method.Options.UninterpretedOption);
            }
        }

        return method;
    }
}
