using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;

namespace Broker.Schemas;

/// <summary>
/// Loads a file's imports, checks its declarations and builds its message types. It also completes the descriptor:
/// afterwards every field has a type and a JSON name, and every type name is absolute.
/// </summary>
internal sealed class ProtoLinker(List<SchemaSource> references)
{
    private const int MaxImportDepth = 200;

    public static readonly string TooDeep =
        $"messages are nested more than {SchemaLimits.MaxDeclarationDepth} deep. Declare inner ones at the top level.";

    private readonly Dictionary<string, SchemaSource> _references = references.ToDictionary(each => each.Name!);

    /// <summary>Null while a file's own imports are being loaded.</summary>
    private readonly Dictionary<string, ProtoFile?> _imported = [];

    /// <summary>Counts what the parser reads, before it is built.</summary>
    private readonly Definitions _parsed = new();

    public ProtoSymbols Symbols { get; } = new();

    public Definitions Definitions { get; } = new();

    public static string InvalidName(string name) =>
        $"'{Excerpt.Of(name)}' is not a valid name. Use letters, digits and underscores, and at most " +
        $"{SchemaLimits.MaxNameLength} characters with the enclosing names.";

    public ProtoFile Link(SchemaSource source) => Link(ProtoFile.Read(source, _parsed));

    public ProtoFile Link(ProtoFile file, int depth = 0)
    {
        var descriptor = file.Descriptor;
        if (file.IsEditions ? descriptor.Edition is not (Edition._2023 or Edition._2024)
            : !file.IsProto2 && !file.IsProto3)
        {
            throw file.Error(descriptor, "the syntax is not supported. Use proto2, proto3, or edition 2023 or 2024.");
        }

        Import(file, depth);
        Symbols.AddPackage(file);
        string package = descriptor.Package;
        file.Messages.AddRange(descriptor.MessageType.Select(message => Declare(file, message, package, 1)));
        DeclareEnums(file, descriptor.EnumType, package);
        foreach (var (message, type) in descriptor.MessageType.Zip(file.Messages))
        {
            Define(file, message, type);
        }

        DefineExtensions(file, descriptor.Extension, package);
        foreach (var service in descriptor.Service)
        {
            string scope = Symbols.Add(file, service, package, service.Name);
            foreach (var method in service.Method)
            {
                Definitions.Add(0);
                Symbols.Add(file, method, scope, method.Name);
                method.InputType = "." + MessageNamed(file, method, package, method.InputType).FullName;
                method.OutputType = "." + MessageNamed(file, method, package, method.OutputType).FullName;
            }
        }

        return file;
    }

    private static SchemaException UnknownType(ProtoFile file, object declaration, string name) => file.Error(
        declaration, $"unknown type '{Excerpt.Of(name)}'. Define it, or import the file that defines it.");

    private static bool IsMapKey(ProtoField key) => key is { IsRepeated: false, Message: null, Enum: null } &&
        key.Type is not (FieldType.Float or FieldType.Double or FieldType.Bytes);

    private void Import(ProtoFile file, int depth)
    {
        file.Visible.Add(file);
        file.Exported.Add(file);
        HashSet<int> exported = [.. file.Descriptor.PublicDependency];
        HashSet<string> listed = [];
        foreach (var (index, path) in file.Descriptor.Dependency.Index())
        {
            if (!listed.Add(path))
            {
                throw file.Error(path, $"'{Excerpt.Of(path)}' is imported twice. Remove one import.");
            }

            var imported = Import(file, path, depth);
            file.Imports.Add(imported);
            file.Visible.UnionWith(imported.Exported);
            file.Exported.UnionWith(exported.Contains(index) ? imported.Exported : []);
            _parsed.Bytes += 64L * imported.Exported.Count;
        }

        // Generated code does not have the files that only define options, so a client may not send them.
        foreach (string path in file.Descriptor.OptionDependency)
        {
            if (_references.ContainsKey(path) || ProtoBuiltIns.Paths.Contains(path))
            {
                Import(file, path, depth);
            }
        }
    }

    private ProtoFile Import(ProtoFile importer, string path, int depth)
    {
        if (!_imported.TryGetValue(path, out var imported) && Nesting.Allows(depth, MaxImportDepth))
        {
            _imported[path] = null;
            imported = _imported[path] = Link(Load(importer, path), depth + 1);
        }

        return imported ?? throw importer.Error(
            path, $"importing '{Excerpt.Of(path)}' forms a cycle or too long a chain. Remove an import.");
    }

    private ProtoFile Load(ProtoFile importer, string path)
    {
        if (!ProtoBuiltIns.IsWellKnown(path) && _references.TryGetValue(path, out var source))
        {
            return ProtoFile.Read(source, _parsed);
        }

        return ProtoBuiltIns.Load(path) ?? throw importer.Error(
            path,
            $"the import '{Excerpt.Of(path)}' is unknown. Register that file, and add a reference with this name.");
    }

    private ProtoMessage Declare(ProtoFile file, DescriptorProto message, string scope, int depth)
    {
        // The entry type of a map is one level deeper than the text.
        bool isMapEntry = message.Options?.MapEntry == true;
        if (!Nesting.Allows(depth, SchemaLimits.MaxDeclarationDepth + (isMapEntry ? 1 : 0)))
        {
            throw file.Error(message, TooDeep);
        }

        var type = new ProtoMessage(ProtoSyntax.Join(scope, message.Name))
        {
            IsMapEntry = isMapEntry,
            WellKnown = file.IsWellKnown ? message.Name : null,
        };
        Definitions.Add(560 + (2 * Symbols.Add(file, message, scope, message.Name, type).Length));
        foreach (var nested in message.NestedType)
        {
            type.Nested.Add(Declare(file, nested, type.FullName, depth + 1));
        }

        type.Declared.AddRange(type.Nested.Where(nested => !nested.IsMapEntry));
        DeclareEnums(file, message.EnumType, type.FullName);
        return type;
    }

    private void DeclareEnums(ProtoFile file, IEnumerable<EnumDescriptorProto> enums, string scope)
    {
        foreach (var declared in enums)
        {
            var features =
                declared.Options?.Features is { HasEnumType: true } own ? own : file.Descriptor.Options?.Features;
            bool closed = file.IsProto2 || (file.IsEditions && features?.EnumType == FeatureSet.Types.EnumType.Closed);
            var type = new ProtoEnum(ProtoSyntax.Join(scope, declared.Name), closed);
            Definitions.Add(480 + (2 * Symbols.Add(file, declared, scope, declared.Name, type).Length));
            if (declared.Value.Count == 0 || (!closed && declared.Value[0].Number != 0))
            {
                // Confluent's normalized text has negative values first.
                var error =
                    file.Error(declared, $"enum {Excerpt.Of(declared.Name)} needs a first value of 0. Add one.");
                bool isSorted = declared.Value.FirstOrDefault(value => value.Number >= 0)?.Number == 0;
                file.Warning = isSorted ? error.Message : throw error;
            }

            var reserved = new Reserved(
                declared.ReservedName, declared.ReservedRange.Select(each => (each.Start, each.End)));
            foreach (var value in declared.Value)
            {
                Definitions.Add(128 + (2 * value.Name.Length));
                Symbols.Add(file, value, scope, value.Name);
                reserved.Check(file, value, value.Name, value.Number);
                type.Numbers[value.Name] = value.Number;
                if (!type.Names.TryAdd(value.Number, value.Name) && declared.Options?.AllowAlias != true)
                {
                    throw file.Error(
                        value,
                        $"{Excerpt.Of(value.Name)} has the number of {Excerpt.Of(type.Names[value.Number])}. " +
                        "Change it, or set option allow_alias = true.");
                }
            }
        }
    }

    private void Define(ProtoFile file, DescriptorProto message, ProtoMessage type)
    {
        var fields = new Dictionary<int, ProtoField>();
        var reserved = new Reserved(
            message.ReservedName,
            message.ReservedRange.Select(each => (each.Start, each.End - 1))
                .Concat(message.ExtensionRange.Select(each => (each.Start, each.End - 1))));
        foreach (var field in message.Field)
        {
            Symbols.Add(file, field, type.FullName, field.Name);
            reserved.Check(file, field, field.Name, field.Number);
            if (!fields.TryAdd(field.Number, Define(file, field, type.FullName, message)))
            {
                throw file.Error(
                    field,
                    $"the fields {Excerpt.Of(fields[field.Number].Name)} and {Excerpt.Of(field.Name)} both have " +
                    $"number {field.Number}. Give one an unused number.");
            }
        }

        var members = message.Field.Where(field => field.HasOneofIndex).ToLookup(field => field.OneofIndex);
        foreach (var (index, oneof) in message.OneofDecl.Index())
        {
            var first = members[index].FirstOrDefault() ??
                throw file.Error(oneof, "a oneof needs a field. Add one, or remove it.");
            if (!first.Proto3Optional)
            {
                Symbols.Add(file, oneof, type.FullName, oneof.Name);
            }
        }

        type.SetFields(fields.Values);
        if (type.IsMapEntry && !(type.Fields is [var key, { Number: 2, IsRepeated: false }] && IsMapKey(key)))
        {
            throw file.Error(message, "a map has one key and one value. Make the key an integer, bool or string.");
        }

        foreach (var (nested, nestedType) in message.NestedType.Zip(type.Nested))
        {
            Define(file, nested, nestedType);
        }

        DefineExtensions(file, message.Extension, type.FullName);
    }

    private void DefineExtensions(ProtoFile file, IEnumerable<FieldDescriptorProto> extensions, string scope)
    {
        foreach (var field in extensions)
        {
            Symbols.Add(file, field, scope, field.Name);
            string extendee = MessageNamed(file, field, scope, field.Extendee).FullName;
            field.Extendee = "." + extendee;
            Symbols.AddExtension(extendee, Define(file, field, scope, owner: null));
        }
    }

    private ProtoMessage MessageNamed(ProtoFile file, object declaration, string scope, string name) =>
        TypeNamed(file, declaration, scope, name) as ProtoMessage ??
        throw file.Error(declaration, $"'{Excerpt.Of(name)}' is an enum. Use a message here.");

    private object TypeNamed(ProtoFile file, object declaration, string scope, string name) =>
        (name.Length > SchemaLimits.MaxNameLength + 1 ? null : Symbols.Find(file, scope, name)) ??
        throw UnknownType(file, declaration, name);

    private ProtoField Define(ProtoFile file, FieldDescriptorProto field, string scope, DescriptorProto? owner)
    {
        Definitions.Add(280 + (4 * field.Name.Length) + (2 * field.JsonName.Length));
        bool named = !field.HasType || field.Type is FieldType.Message or FieldType.Group or FieldType.Enum;
        object? target = named ? TypeNamed(file, field, scope, field.TypeName) : null;
        var (message, values) = (target as ProtoMessage, target as ProtoEnum);
        if (named)
        {
            field.TypeName = "." + (message?.FullName ?? values!.FullName);
            field.Type = message is null ? FieldType.Enum
                : field.Type == FieldType.Group ? field.Type : FieldType.Message;
        }

        field.JsonName = field.JsonName.Length > 0 ? field.JsonName : ProtoSyntax.JsonName(field.Name);
        if (ProblemOf(file, field, scope, owner, values) is { } problem)
        {
            throw file.Error(field, $"field {Excerpt.Of(field.Name)}: {problem}");
        }

        // In editions, a field's features override those of its file. Merging would copy unknown ones for each field.
        var outer = file.IsEditions ? file.Descriptor.Options?.Features : null;
        var own = file.IsEditions ? field.Options?.Features : null;
        var encoding = (own is { HasMessageEncoding: true } ? own : outer)?.MessageEncoding;
        var presence = (own is { HasFieldPresence: true } ? own : outer)?.FieldPresence;
        var packing = (own is { HasRepeatedFieldEncoding: true } ? own : outer)?.RepeatedFieldEncoding;
        bool repeated = field.Label == Label.Repeated;
        bool delimited = encoding == FeatureSet.Types.MessageEncoding.Delimited &&
            message is { IsMapEntry: false } && owner?.Options?.MapEntry != true;
        bool implicitPresence = file.IsProto3 || presence == FeatureSet.Types.FieldPresence.Implicit;
        string name = owner is null ? ProtoSyntax.Join(scope, field.Name) : field.Name;
        return new ProtoField(name, field.Number, delimited ? FieldType.Group : field.Type)
        {
            JsonName = field.JsonName,
            Message = message,
            Enum = values,
            IsRepeated = repeated,
            IsRequired = field.Label == Label.Required ||
                (!repeated && presence == FeatureSet.Types.FieldPresence.LegacyRequired),
            IsPacked = field.Options is { HasPacked: true } options ? options.Packed
                : !file.IsProto2 && packing != FeatureSet.Types.RepeatedFieldEncoding.Expanded,
            HasPresence =
                !repeated && (message is not null || field.HasOneofIndex || owner is null || !implicitPresence),
            HasLabel = repeated || field.Proto3Optional || (file.IsProto2 && !field.HasOneofIndex),
            IsSourceOnly = field.Options?.Retention == FieldOptions.Types.OptionRetention.RetentionSource,
            Oneof = field.HasOneofIndex && !field.Proto3Optional ? owner!.OneofDecl[field.OneofIndex].Name : null,
        };
    }

    private static string? ProblemOf(
        ProtoFile file, FieldDescriptorProto field, string scope, DescriptorProto? owner, ProtoEnum? values) =>
        field switch
        {
            { Number: < 1 or > ProtoSyntax.MaxFieldNumber or (>= 19_000 and <= 19_999) } =>
                $"its number is invalid. Use one from 1 to {ProtoSyntax.MaxFieldNumber}, except 19000 to 19999.",
            { JsonName.Length: > SchemaLimits.MaxNameLength } => InvalidName(field.JsonName),
            { Label: Label.Required } when file.IsProto3 => "proto3 has no required fields. Remove the label.",
            { HasDefaultValue: true } when file.IsProto3 || field.Label == Label.Repeated ||
                field.Type == FieldType.Message =>
                "proto3, repeated fields and messages have no defaults. Remove the default.",
            { HasDefaultValue: true } when values?.Numbers.ContainsKey(field.DefaultValue) == false =>
                "its default is not a value of its enum. Use one of them.",
            { HasOneofIndex: true } when (uint)field.OneofIndex >= (owner?.OneofDecl.Count ?? 0) ||
                field.Label != Label.Optional => "it cannot be in this oneof. Generate the descriptor again.",
            { Type: FieldType.Group } when !file.IsProto2 || ProtoSyntax.Parent(field.TypeName[1..]) != scope ||
                ProtoSyntax.Simple(field.TypeName).ToLowerInvariant() != field.Name =>
                "a group is only valid in proto2, with its type declared in place. Use a message.",
            _ => null,
        };

    /// <summary>The names and numbers that a message or enum must not use.</summary>
    private sealed class Reserved
    {
        private readonly HashSet<string> _names;
        private readonly int[] _firsts;

        /// <summary>For each range, the highest number of it and of the ranges that start before it.</summary>
        private readonly int[] _reach;

        public Reserved(IEnumerable<string> names, IEnumerable<(int First, int Last)> ranges)
        {
            _names = [.. names];
            var sorted = ranges.GroupBy(range => range.First).OrderBy(group => group.Key).ToList();
            int reach = int.MinValue;
            _firsts = [.. sorted.Select(group => group.Key)];
            _reach = [.. sorted.Select(group => reach = Math.Max(reach, group.Max(range => range.Last)))];
        }

        public void Check(ProtoFile file, object declaration, string name, int number)
        {
            int found = Array.BinarySearch(_firsts, number), before = found >= 0 ? found : ~found - 1;
            if (_names.Contains(name) || (before >= 0 && _reach[before] >= number))
            {
                throw file.Error(
                    declaration, $"the name {Excerpt.Of(name)} or its number {number} is reserved. Use another.");
            }
        }
    }
}
