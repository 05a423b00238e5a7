using System.Text;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace Broker.Schemas;

/// <summary>Prints a linked file as .proto text. Messages keep their order, which records refer to.</summary>
internal sealed class ProtoPrinter(ProtoFile file, ProtoSymbols symbols, bool sorted, bool withExtensions = true)
{
    private static readonly HashSet<string> Keywords =
    [
        .. ProtoSyntax.Scalars.Keys, "optional", "required", "repeated", "group", "map", "message", "enum", "extend",
        "extensions", "oneof", "option", "reserved", "stream",
    ];

    private readonly ProtoOptionPrinter _options = new(symbols, sorted, withExtensions);
    private readonly StringBuilder _text = new();
    private int _indent;

    public string Print()
    {
        var proto = file.Descriptor;
        Line(file.IsEditions
            ? $"edition = \"{(proto.Edition == Edition._2023 ? 2023 : 2024)}\";"
            : $"syntax = \"{(file.IsProto3 ? "proto3" : "proto2")}\";");
        Paragraph(proto.Package.Length > 0 ? [$"package {proto.Package};"] : []);
        Paragraph(Sort(proto.Dependency.Index(), import => import.Item).Select(import =>
            (proto.PublicDependency.Contains(import.Index) ? "import public " : "import ") +
            $"{ProtoSyntax.Quote(import.Item)};"));
        Lines(Sort(proto.OptionDependency, path => path).Select(path => $"import option {ProtoSyntax.Quote(path)};"));
        Paragraph(Statements(_options.Print("FileOptions", proto.Options, proto.Options?.UninterpretedOption)));
        PrintMembers(new Scope(proto.Package, proto.MessageType, proto.Extension), proto.EnumType, proto.Extension);
        foreach (var service in Sort(proto.Service, service => service.Name))
        {
            PrintService(service);
        }

        return _text.ToString();
    }

    private static IEnumerable<string> Statements(List<string> options) => options.Select(each => $"option {each};");

    private static string Bracketed(List<string> options) =>
        options.Count == 0 ? "" : $" [{string.Join(", ", options)}]";

    private static string Modifier(SymbolVisibility visibility) => visibility switch
    {
        SymbolVisibility.VisibilityExport => "export ",
        SymbolVisibility.VisibilityLocal => "local ",
        _ => "",
    };

    private IEnumerable<T> Sort<T>(IEnumerable<T> items, Func<T, string> name) =>
        sorted ? items.OrderBy(name, StringComparer.Ordinal) : items;

    private void Line(string line)
    {
        if (_text.Append(' ', 2 * _indent).Append(line).Append('\n').Length > SchemaLimits.MaxSchemaBytes)
        {
            throw SchemaSource.TooLarge("The canonical form of the schema");
        }
    }

    private void Lines(IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            Line(line);
        }
    }

    private void Paragraph(IEnumerable<string> lines)
    {
        List<string> all = [.. lines];
        _text.Append(all.Count > 0 ? "\n" : "");
        Lines(all);
    }

    private void Open(string header)
    {
        _text.Append(_indent == 0 ? "\n" : "");
        Line(header + " {");
        if (!Nesting.Allows(++_indent, 3 * SchemaLimits.MaxDeclarationDepth))
        {
            throw new SchemaException(ProtoLinker.TooDeep);
        }
    }

    private void Close()
    {
        _indent--;
        Line("}");
    }

    /// <summary>The simple, package-relative or full name: the first that means the type in this scope.</summary>
    private string TypeName(string scope, string absolute)
    {
        string full = absolute[1..], prefix = file.Descriptor.Package + ".";
        string relative = full.StartsWith(prefix, StringComparison.Ordinal) ? full[prefix.Length..] : full;
        object? type = symbols.Find(file, scope, absolute);
        return Array.Find(
            [ProtoSyntax.Simple(full), relative, full],
            name => !Keywords.Contains(name.Split('.')[0]) && symbols.Find(file, scope, name) == type) ?? absolute;
    }

    private string TypeOf(string scope, FieldDescriptorProto field) =>
        field.Type is FieldType.Message or FieldType.Enum or FieldType.Group
            ? TypeName(scope, field.TypeName)
            : ProtoSyntax.NameOf(field.Type);

    private void PrintMessage(string header, DescriptorProto message, string outer)
    {
        Open(header);
        Lines(Statements(_options.Print("MessageOptions", message.Options, message.Options?.UninterpretedOption)));
        var scope = new Scope(
            ProtoSyntax.Join(outer, message.Name), message.NestedType, message.Field.Concat(message.Extension));

        // Groups declare messages, so they keep their order.
        IEnumerable<FieldDescriptorProto> fields = sorted && message.Field.All(each => each.Type != FieldType.Group)
            ? message.Field.OrderBy(field => field.Number)
            : message.Field;
        foreach (var members in fields.GroupBy(
            field => field.HasOneofIndex && !field.Proto3Optional ? field.OneofIndex : -field.Number))
        {
            if (members.Key < 0)
            {
                PrintFields(scope, null, [.. members], []);
                continue;
            }

            var oneof = message.OneofDecl[members.Key];
            var options = _options.Print("OneofOptions", oneof.Options, oneof.Options?.UninterpretedOption);
            PrintFields(scope, $"oneof {oneof.Name}", [.. members], options);
        }

        var extensionRanges = message.ExtensionRange.Where(_ => withExtensions);
        PrintRanges("extensions", extensionRanges.Select(each => (each.Start, each.End - 1)));
        PrintRanges("reserved", message.ReservedRange.Select(each => (each.Start, each.End - 1)));
        PrintReservedNames(message.ReservedName);
        PrintMembers(scope, message.EnumType, message.Extension);
        Close();
    }

    private void PrintMembers(
        Scope scope, IEnumerable<EnumDescriptorProto> enums, IEnumerable<FieldDescriptorProto> extensions)
    {
        foreach (var extension in withExtensions ? extensions : [])
        {
            PrintFields(scope, $"extend {TypeName(scope.Name, extension.Extendee)}", [extension], []);
        }

        PrintMessages(scope, int.MaxValue);
        foreach (var type in Sort(enums, type => type.Name))
        {
            PrintEnum(type);
        }
    }

    private void PrintMessages(Scope scope, int inlineTypesBefore)
    {
        while (scope.Declared.TryPeek(out var next) && next.InlineTypesBefore <= inlineTypesBefore)
        {
            string header = $"{Modifier(next.Message.Visibility)}message {next.Message.Name}";
            PrintMessage(header, scope.Declared.Dequeue().Message, scope.Name);
        }
    }

    private void PrintFields(Scope scope, string? block, List<FieldDescriptorProto> fields, List<string> options)
    {
        if (fields.Count(scope.Inline.ContainsKey) is > 0 and int inline)
        {
            PrintMessages(scope, scope.InlineTypesPrinted);
            scope.InlineTypesPrinted += inline;
        }

        if (block is not null)
        {
            Open(block);
        }

        Lines(Statements(options));
        fields.ForEach(field => PrintField(scope, field));
        if (block is not null)
        {
            Close();
        }
    }

    private void PrintField(Scope scope, FieldDescriptorProto field)
    {
        var options = _options.Print("FieldOptions", field.Options, field.Options?.UninterpretedOption);
        if (field.JsonName != ProtoSyntax.JsonName(field.Name))
        {
            options.Insert(0, $"json_name = {ProtoSyntax.Quote(field.JsonName)}");
        }

        if (field.HasDefaultValue)
        {
            options.Insert(0, "default = " + field.Type switch
            {
                FieldType.String => ProtoSyntax.Quote(field.DefaultValue),
                FieldType.Bytes => $"\"{field.DefaultValue}\"",
                _ => field.DefaultValue,
            });
        }

        string label = field.Label == Label.Repeated ? "repeated " : field.Label == Label.Required ? "required "
            : field.Proto3Optional || (file.IsProto2 && !field.HasOneofIndex) ? "optional " : "";
        string end = $" = {field.Number}{Bracketed(options)}";
        if (!scope.Inline.TryGetValue(field, out var inline))
        {
            Line($"{label}{TypeOf(scope.Name, field)} {field.Name}{end};");
        }
        else if (field.Type == FieldType.Group)
        {
            PrintMessage($"{label}group {inline.Name}{end}", inline, scope.Name);
        }
        else
        {
            var types = inline.Field.OrderBy(each => each.Number).Select(each => TypeOf(field.TypeName[1..], each));
            Line($"map<{string.Join(", ", types)}> {field.Name}{end};");
        }
    }

    private void PrintRanges(
        string keyword, IEnumerable<(int First, int Last)> ranges, int max = ProtoSyntax.MaxFieldNumber)
    {
        foreach (var (first, last) in sorted ? ranges.Order() : ranges)
        {
            Line($"{keyword} {first}{(last == first ? "" : last >= max ? " to max" : $" to {last}")};");
        }
    }

    private void PrintReservedNames(IEnumerable<string> names) => Lines(
        Sort(names, name => name).Select(name => $"reserved {(file.IsEditions ? name : ProtoSyntax.Quote(name))};"));

    private void PrintEnum(EnumDescriptorProto type)
    {
        Open($"{Modifier(type.Visibility)}enum {type.Name}");
        Lines(Statements(_options.Print("EnumOptions", type.Options, type.Options?.UninterpretedOption)));

        // The first value is the default.
        var rest = type.Value.Skip(1);
        foreach (var value in (sorted ? rest.OrderBy(each => each.Number) : rest).Prepend(type.Value[0]))
        {
            var options = _options.Print("EnumValueOptions", value.Options, value.Options?.UninterpretedOption);
            Line($"{value.Name} = {value.Number}{Bracketed(options)};");
        }

        PrintRanges("reserved", type.ReservedRange.Select(range => (range.Start, range.End)), int.MaxValue);
        PrintReservedNames(type.ReservedName);
        Close();
    }

    private void PrintService(ServiceDescriptorProto service)
    {
        Open($"service {service.Name}");
        Lines(Statements(_options.Print("ServiceOptions", service.Options, service.Options?.UninterpretedOption)));
        foreach (var method in Sort(service.Method, method => method.Name))
        {
            string header = $"rpc {method.Name}({Argument(method.ClientStreaming, method.InputType)}) " +
                $"returns ({Argument(method.ServerStreaming, method.OutputType)})";
            var options = _options.Print("MethodOptions", method.Options, method.Options?.UninterpretedOption);
            Line(options.Count == 0 ? header + ";" : $"{header} {{ {string.Join(' ', Statements(options))} }}");
        }

        Close();

        string Argument(bool stream, string type) =>
            (stream ? "stream " : "") + TypeName(file.Descriptor.Package, type);
    }

    /// <summary>
    /// The messages of a file or message. A map or group declares one inline, which takes a position too, so the
    /// others are printed between the same number of those.
    /// </summary>
    private sealed class Scope
    {
        public Scope(string name, IList<DescriptorProto> messages, IEnumerable<FieldDescriptorProto> fields)
        {
            Name = name;
            var byName = messages.ToDictionary(message => "." + ProtoSyntax.Join(name, message.Name));
            HashSet<string> inline = [];
            foreach (var field in fields)
            {
                if (byName.TryGetValue(field.TypeName, out var type) &&
                    (field.Type == FieldType.Group || IsMap(field, type)) && inline.Add(type.Name))
                {
                    Inline[field] = type;
                }
            }

            int before = 0;
            foreach (var message in messages)
            {
                if (inline.Contains(message.Name))
                {
                    before++;
                }
                else
                {
                    Declared.Enqueue((message, before));
                }
            }
        }

        public string Name { get; }

        public Dictionary<FieldDescriptorProto, DescriptorProto> Inline { get; } =
            new(ReferenceEqualityComparer.Instance);

        public Queue<(DescriptorProto Message, int InlineTypesBefore)> Declared { get; } = new();

        public int InlineTypesPrinted { get; set; }

        private static bool IsMap(FieldDescriptorProto field, DescriptorProto type) =>
            field is { Type: FieldType.Message, Label: Label.Repeated, HasExtendee: false } &&
            type is { Options.MapEntry: true, NestedType: [], EnumType: [] } &&
            type.Name == ProtoSyntax.MapEntryName(field.Name);
    }
}
