using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>
/// Hashes what a .proto file has in common with its descriptor, and with the text that Confluent's Java library prints
/// for either. That text has oneofs after the other fields, and may spell out the entry types of maps.
/// </summary>
internal sealed class ProtoIdentity(ProtoFile file, ProtoSymbols symbols, Digest digest, SchemaMatch match)
{
    private readonly ProtoOptionPrinter _options = new(symbols, sorted: false);
    private readonly Definitions _optionValues = new();
    private readonly bool _sorted = match.HasFlag(SchemaMatch.Normalized);
    private readonly bool _generated = match.HasFlag(SchemaMatch.Generated);

    public void Add()
    {
        var proto = file.Descriptor;
        string package = proto.Package;
        digest.Add($"{file.IsProto3} {(int)proto.Edition} {package}");
        var imports = proto.Dependency.Select((path, at) => (Path: path, Public: proto.PublicDependency.Contains(at)));
        digest.Add(Sort(imports, each => each.Path).OrderBy(each => each.Public), each => digest.Add($"{each}"));
        digest.Add(Sort(proto.OptionDependency.Where(_ => !_generated), path => path), digest.Add);
        AddImportedFiles();
        AddOptions("FileOptions", package, proto.Options, proto.Options?.UninterpretedOption);
        AddMembers(package, proto.MessageType, proto.EnumType, proto.Extension);
        digest.Add(Sort(proto.Service, service => service.Name), service =>
        {
            digest.Add(service.Name);
            AddOptions("ServiceOptions", package, service.Options, service.Options?.UninterpretedOption);
            digest.Add(Sort(service.Method, method => method.Name), method =>
            {
                digest.Add($"{method.Name} {method.InputType} {method.OutputType}");
                digest.Add($"{method.ClientStreaming} {method.ServerStreaming}");
                AddOptions("MethodOptions", package, method.Options, method.Options?.UninterpretedOption);
            });
        });
    }

    private static bool IsDroppedByJava(ProtoField? owner, string option) => owner?.Message?.WellKnown is not null &&
        option is "lazy" or "unverified_lazy" or "weak" or "deprecated_legacy_json_field_conflicts";

    private IEnumerable<T> Sort<T>(IEnumerable<T> items, Func<T, string> name) =>
        _sorted ? items.OrderBy(name, StringComparer.Ordinal) : items;

    /// <summary>Some clients register the built-in files too, so only the common types' fields count.</summary>
    private void AddImportedFiles()
    {
        var imported = new SortedDictionary<string, ProtoFile>(StringComparer.Ordinal);
        for (var pending = new Stack<ProtoFile>(file.Imports); pending.TryPop(out var next);)
        {
            if (imported.TryAdd(next.Source.Name!, next))
            {
                next.Imports.ForEach(pending.Push);
            }
        }

        foreach (var (path, each) in imported)
        {
            if (!ProtoBuiltIns.Paths.Contains(path))
            {
                digest.Add(each.Source.Text);
            }
            else if (path.Contains("/type/", StringComparison.Ordinal))
            {
                var fields = each.Messages.SelectMany(message => message.Fields);
                digest.Add(fields, field => digest.Add($"{field.Number} {field.IsRepeated} {field.TypeName}"));
            }
        }
    }

    private void AddMembers(
        string scope,
        IEnumerable<DescriptorProto> messages,
        IEnumerable<EnumDescriptorProto> enums,
        IEnumerable<FieldDescriptorProto> extensions)
    {
        digest.Add(
            messages.OrderBy(each => each.Options?.MapEntry == true ? each.Name : "", StringComparer.Ordinal),
            message => AddMessage(scope, message));
        digest.Add(Sort(enums, type => type.Name), type => AddEnum(scope, type));
        digest.Add(extensions.OrderBy(each => each.Name, StringComparer.Ordinal), field => AddField(scope, field));
    }

    private void AddMessage(string outer, DescriptorProto message)
    {
        string scope = ProtoSyntax.Join(outer, message.Name);
        digest.Add($"{message.Name} {(_generated ? 0 : (int)message.Visibility)}");
        AddOptions("MessageOptions", outer, message.Options, message.Options?.UninterpretedOption);
        var fields = message.Field.OrderBy(
            each => _sorted ? each.Number : each.HasOneofIndex && !each.Proto3Optional ? each.OneofIndex : -1);
        digest.Add(fields, field =>
        {
            digest.Add(field.HasOneofIndex ? message.OneofDecl[field.OneofIndex].Name : "");
            AddField(scope, field);
        });
        digest.Add(
            message.OneofDecl.OrderBy(each => each.Name, StringComparer.Ordinal),
            oneof => AddOptions("OneofOptions", scope, oneof.Options, oneof.Options?.UninterpretedOption));
        AddRanges(message.ExtensionRange.Select(each => (each.Start, each.End - 1)), []);
        AddRanges(message.ReservedRange.Select(each => (each.Start, each.End - 1)), message.ReservedName);
        AddMembers(scope, message.NestedType, message.EnumType, message.Extension);
    }

    private void AddField(string scope, FieldDescriptorProto field)
    {
        digest.Add($"{field.Name} {field.Number} {(int)field.Label} {(int)field.Type} {field.TypeName}");
        digest.Add($"{field.Extendee} {field.HasDefaultValue} {field.JsonName}");
        digest.Add(field.Type is FieldType.Float or FieldType.Double
            ? ProtoOptionReader.Float(field.Type, field.DefaultValue)
            : field.DefaultValue);
        AddOptions("FieldOptions", scope, field.Options, field.Options?.UninterpretedOption);
    }

    private void AddEnum(string scope, EnumDescriptorProto type)
    {
        // The first value is the default, but Confluent's normalized text has sorted it with the others.
        var first = _sorted && match.HasFlag(SchemaMatch.Rewritten)
            ? type.Value.OrderBy(value => value.Number).ThenBy(value => value.Name, StringComparer.Ordinal).First()
            : type.Value[0];
        digest.Add($"{type.Name} {(_generated ? 0 : (int)type.Visibility)} {first.Name}");
        AddOptions("EnumOptions", scope, type.Options, type.Options?.UninterpretedOption);
        digest.Add(Sort(type.Value, value => value.Name), value =>
        {
            digest.Add($"{value.Name} {value.Number}");
            AddOptions("EnumValueOptions", scope, value.Options, value.Options?.UninterpretedOption);
        });
        AddRanges(type.ReservedRange.Select(each => (each.Start, each.End)), type.ReservedName);
    }

    private void AddRanges(IEnumerable<(int First, int Last)> ranges, IEnumerable<string> names)
    {
        List<(int First, int Last)> merged = [];
        foreach (var range in ranges.Order())
        {
            if (merged is [.., var before] && range.First <= before.Last + 1L)
            {
                merged[^1] = (before.First, Math.Max(before.Last, range.Last));
            }
            else
            {
                merged.Add(range);
            }
        }

        digest.Add(merged.Select(range => $"{range}").Concat(names.Order(StringComparer.Ordinal)), digest.Add);
    }

    private void AddOptions(string typeName, string scope, IMessage? options, IEnumerable<UninterpretedOption>? custom)
    {
        var texts = _options.Print(typeName, options, custom);
        var all = new ProtoOptionValue(new("", 0, FieldType.Message) { Message = ProtoBuiltIns.Descriptor(typeName) });
        try
        {
            texts.ForEach(text => new ProtoOptionReader(symbols, scope, text, _optionValues).ReadOption(all));
        }
        catch (SchemaException)
        {
            // The parser does not check custom options, so one that protoc would refuse counts as it is written.
            digest.Add(texts, digest.Add);
            return;
        }

        digest.Add(all.Describe((owner, name, field) =>
            !_generated || (IsInDescriptor(owner, name, field) && !IsDroppedByJava(owner, name))));
    }

    /// <summary>
    /// Generated code lacks options with source retention, and the files of <c>import option</c>. A field that is
    /// newer than a built-in file cannot be read from a descriptor.
    /// </summary>
    private bool IsInDescriptor(ProtoField? owner, string name, ProtoField? field) =>
        field is not { IsSourceOnly: true } && (name[0] == '('
            ? file.Descriptor.OptionDependency.Count == 0 || (field is not null && symbols.IsVisible(file, field.Name))
            : field is not null || owner is null);
}
