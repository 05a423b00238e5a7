using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Builds the types of an Avro schema and its references, by the Avro 1.12 specification.</summary>
internal sealed class AvroParser : IDisposable
{
    /// <summary>Defaults can expand exponentially, so text beyond this size earns no more work for them.</summary>
    private const int MaxDefaultsBudgetBytes = 32 << 10;

    private const int IntentBytes = 520;

    private static readonly Dictionary<string, AvroType> Primitives = Enumerable
        .Range(0, (int)AvroKind.String + 1)
        .Select(kind => new AvroType((AvroKind)kind, ((AvroKind)kind).ToString().ToLowerInvariant()))
        .ToDictionary(type => type.FullName);

    private readonly List<SchemaJson> _documents = [];
    private readonly Dictionary<string, AvroType> _named = [];
    private readonly List<(AvroType Type, SchemaJson Json, JsonElement At)> _forward = [];
    private readonly List<(AvroField Field, SchemaJson Json, JsonElement At)> _defaults = [];
    private readonly List<AvroDeclaration> _replaced = [];
    private readonly List<(AvroType Use, AvroType Type, AvroIntent Intent)> _forwardIntents = [];

    /// <summary>Of a type that several documents define, the last definition.</summary>
    public AvroDeclarations Declarations { get; } = [];

    public Definitions Definitions { get; } = new();

    /// <summary>The first default of the main document that does not fit its type.</summary>
    public string? Warning { get; private set; }

    private SchemaJson Json => _documents[^1];

    public static bool IsPrimitive(string name) => Primitives.ContainsKey(name);

    /// <summary>The full name of a record, enum or fixed that is declared in a namespace.</summary>
    public static string FullNameOf(JsonElement type, string space) => Qualify(
        type.GetProperty("name").GetString()!,
        type.TryGetProperty("namespace", out var own) && own.ValueKind == JsonValueKind.String
            ? own.GetString()!
            : space);

    public static string NamespaceOf(string fullName) => fullName[..Math.Max(0, fullName.LastIndexOf('.'))];

    public static string Qualify(string name, string space) =>
        name.Contains('.') ? name.TrimStart('.') : space.Length == 0 ? name : $"{space}.{name}";

    /// <summary>The "type" of an object, if that is a string.</summary>
    public static string? KindOf(JsonElement type) =>
        type.ValueKind == JsonValueKind.Object && type.GetProperty("type") is { ValueKind: JsonValueKind.String } kind
            ? kind.GetString()
            : null;

    public static int? Integer(JsonElement json, string key) =>
        json.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.Number &&
        value.TryGetInt32(out int number)
            ? number
            : null;

    /// <summary>The JSON is valid until the parser is disposed.</summary>
    public (AvroType Root, JsonElement Json) Parse(SchemaSource main, List<SchemaSource> references)
    {
        foreach (var reference in references.DistinctBy(reference => reference.Text))
        {
            ParseDocument(reference);
        }

        foreach (var (type, json, at) in _forward.Where(use => use.Type.Kind == AvroKind.Undefined))
        {
            type.CopyFrom(
                _named.GetValueOrDefault(at.GetString()!) is { Kind: not AvroKind.Undefined } withoutNamespace
                    ? withoutNamespace
                    : throw UnknownType(json, at));
        }

        _forwardIntents.ForEach(each => each.Use.CopyFrom(WithIntent(each.Type, each.Intent)));
        var root = ParseDocument(main);
        CheckRepeatedTypes();
        CheckDefaults(main.Text.Length + references.Sum(reference => reference.Text.Length));
        return (root, Json.Root);
    }

    public void Dispose() => _documents.ForEach(document => document.Dispose());

    private static SchemaException UnknownType(SchemaJson json, JsonElement at) => json.Error(
        at,
        $"unknown type {Excerpt.Of(at)}. Use a primitive type, define the type before this point, or add a reference.");

    private static bool IsName(ReadOnlySpan<char> name)
    {
        foreach (char letter in name)
        {
            if (!char.IsLetterOrDigit(letter) && letter != '_')
            {
                return false;
            }
        }

        return name.Length > 0 && !char.IsDigit(name[0]);
    }

    private AvroType ParseDocument(SchemaSource source)
    {
        _documents.Add(new SchemaJson(source));
        return ParseType(Json.Root, "", 0);
    }

    /// <summary>Self-contained schemas repeat the types that they share, and must agree on them.</summary>
    private void CheckRepeatedTypes()
    {
        foreach (var repeated in _replaced.GroupBy(each => each.FullName))
        {
            var last = Declarations[repeated.Key];
            var identity = AvroIdentity.Of(Declarations, last);
            if (repeated.FirstOrDefault(each => AvroIdentity.Of(Declarations, each) != identity) is { } other)
            {
                throw last.Document.Error(
                    last.Json,
                    $"the type {Excerpt.Of(repeated.Key)} has another definition in the reference " +
                    $"'{Excerpt.Of(other.Document.Name)}'. Make them equal, or rename one.");
            }
        }
    }

    private void CheckDefaults(long schemaBytes)
    {
        var encoder = new AvroFromJson(new WorkBudget(Math.Min(schemaBytes, MaxDefaultsBudgetBytes)));
        foreach (var (field, json, at) in _defaults)
        {
            try
            {
                if (encoder.CheckDefault(field.Type, at) is not { } error)
                {
                    continue;
                }

                field.Default = null;
                Warning ??= json == Json ? InvalidDefault(field, json, at, error).Message : null;
            }
            catch (PayloadException exception)
            {
                throw InvalidDefault(field, json, at, exception.Error);
            }
        }
    }

    private static SchemaException InvalidDefault(
        AvroField field, SchemaJson json, JsonElement at, PayloadError error) => json.Error(
        at,
        $"the default of field '{Excerpt.Of(field.Name)}' is not a valid {field.Type}: " +
        $"{(error.Path == "$" ? error.Reason : error.ToString())} Change the default or the type.");

    private AvroType ParseType(JsonElement json, string space, int depth) =>
        !Nesting.Allows(depth, SchemaLimits.MaxSchemaDepth) ? throw Json.TooDeep(json) : json.ValueKind switch
        {
            JsonValueKind.String => Find(json, space),
            JsonValueKind.Array => ParseUnion(json, space, depth),
            JsonValueKind.Object => ParseObject(json, space, depth),
            _ => throw Json.Error(
                json, $"{Excerpt.Of(json)} is not a type. Use a type name in quotes, an object or an array."),
        };

    private AvroType Find(JsonElement json, string space)
    {
        string name = json.GetString()!, fullName = Qualify(name, space);
        if (Primitives.TryGetValue(name, out var type) || _named.TryGetValue(fullName, out type) ||
            _named.TryGetValue(name, out type))
        {
            return type;
        }

        // References come in any order, so one may use a type of a later one.
        if (Json.Name is null)
        {
            throw UnknownType(Json, json);
        }

        Definitions.Add(160 + (2 * fullName.Length));
        type = _named[fullName] = new AvroType(AvroKind.Undefined, fullName);
        _forward.Add((type, Json, json));
        return type;
    }

    private AvroType ParseUnion(JsonElement json, string space, int depth)
    {
        Definitions.Add(400);
        var branches = new List<AvroType>();
        var positions = new Dictionary<string, int>();
        foreach (var item in json.EnumerateArray())
        {
            Definitions.Add(64);
            var branch = ParseType(item, space, depth + 1);
            if (branch.Kind == AvroKind.Union)
            {
                throw Json.Error(item, "a union cannot contain a union. List all branches in one union.");
            }

            if (!positions.TryAdd(branch.FullName, branches.Count))
            {
                throw Json.Error(item, $"the union has two branches of type {branch}. Remove one.");
            }

            branches.Add(branch);
        }

        return new AvroType(AvroKind.Union, "union") { Children = [.. branches], Positions = positions };
    }

    private AvroType ParseObject(JsonElement json, string space, int depth)
    {
        var kind = Require(json, "type");
        if (kind.ValueKind != JsonValueKind.String)
        {
            // Apache.Avro for .NET wraps a type in this way to give it a logical type.
            var inner = ParseType(kind, space, depth + 1);
            if (KindOf(kind) is "record" or "enum" or "fixed")
            {
                ReadLogicalType(inner, json);
                Declarations[inner.FullName] = Declarations[inner.FullName] with { Wrapper = json };
            }

            return WithLogicalType(inner, json);
        }

        switch (kind.GetString())
        {
            case "record" or "error":
                return ParseRecord(json, space, depth);
            case "enum":
                return ParseEnum(json, space);
            case "fixed":
                var type = Declare(json, AvroKind.Fixed, space);
                type.Size = Integer(json, "size") is int size and >= 0
                    ? size
                    : throw Json.Error(json, "a fixed needs a \"size\". Set it to its number of bytes.");
                ReadLogicalType(type, json);
                return type;
            case "array" or "map":
                Definitions.Add(200);
                bool array = kind.ValueEquals("array");
                var items = ParseType(Require(json, array ? "items" : "values"), space, depth + 1);
                items = WithIntent(items, AvroLogicalTypes.Misplaced(json, kind.GetString()!));
                return new AvroType(array ? AvroKind.Array : AvroKind.Map, kind.GetString()!) { Children = [items] };
            default:
                return WithLogicalType(Find(kind, space), json);
        }
    }

    private void ReadLogicalType(AvroType type, JsonElement json)
    {
        if (type.Logical is null)
        {
            type.Logical = AvroLogicalTypes.Of(json, type.Kind);
            type.Intent = AvroLogicalTypes.Malformed(json, type) ?? (type.Logical is null ? type.Intent : null);
            Definitions.Bytes += type.Intent is null ? 0 : IntentBytes;
        }
    }

    private AvroType WithLogicalType(AvroType type, JsonElement json)
    {
        if (type.IsNamed || type.Kind == AvroKind.Undefined)
        {
            return WithIntent(type, AvroLogicalTypes.Misplaced(json, "use of a named type"));
        }

        if (type.Children.Length > 0 || type.Logical is not null)
        {
            return WithIntent(type, AvroLogicalTypes.Misplaced(json, type.FullName));
        }

        var own = new AvroType(type.Kind, type.FullName);
        ReadLogicalType(own, json);
        if (own.Logical is not null)
        {
            Definitions.Add(240);
        }

        return own.Meaning is null ? type : own;
    }

    /// <summary>Marks one use of a type. Primitive and named types are shared, so they are copied.</summary>
    private AvroType WithIntent(AvroType type, AvroIntent? intent)
    {
        if (intent is null || type.Intent is not null)
        {
            return type;
        }

        for (int i = 0; i < type.Children.Length; i++)
        {
            type.Children[i] = WithIntent(type.Children[i], intent);
        }

        if (type.Kind != AvroKind.Undefined && !(type.Logical is null && AvroLogicalTypes.Concerns(intent, type)))
        {
            return type;
        }

        Definitions.Bytes += IntentBytes;
        var use = new AvroType(type.Kind, type.FullName);
        use.CopyFrom(type);
        use.Intent = intent;
        if (type.Kind == AvroKind.Undefined)
        {
            _forwardIntents.Add((use, type, intent));
        }

        return use;
    }

    private AvroType ParseRecord(JsonElement json, string space, int depth)
    {
        var record = Declare(json, AvroKind.Record, space);
        string inner = NamespaceOf(record.FullName);
        var fields = new List<AvroField>();
        record.Positions = [];
        foreach (var item in Require(json, "fields", JsonValueKind.Array).EnumerateArray())
        {
            if (item.ValueKind != JsonValueKind.Object)
            {
                throw Json.Error(item, "a field must be an object. Write {\"name\": ..., \"type\": ...}.");
            }

            string name = AddName(record, Require(item, "name"), "field");
            var type = ParseType(Require(item, "type"), inner, depth + 1);
            type = WithIntent(type, AvroLogicalTypes.OfField(record, item));
            bool hasDefault = item.TryGetProperty("default", out var value);
            fields.Add(new AvroField(name, type, Aliases(item, ""), hasDefault ? value.Clone() : null));
            if (hasDefault)
            {
                Definitions.Bytes += SchemaJson.BytesOfClone(value);
                _defaults.Add((fields[^1], Json, value));
            }
        }

        record.Fields = [.. fields];
        return record;
    }

    private AvroType ParseEnum(JsonElement json, string space)
    {
        var type = Declare(json, AvroKind.Enum, space);
        type.Positions = [];
        var symbols = Require(json, "symbols", JsonValueKind.Array);
        type.Symbols = [.. symbols.EnumerateArray().Select(symbol => AddName(type, symbol, "symbol"))];
        type.HasDefaultSymbol = json.TryGetProperty("default", out var value) && value.ValueKind != JsonValueKind.Null;
        return type.HasDefaultSymbol &&
            !(value.ValueKind == JsonValueKind.String && type.Positions.ContainsKey(value.GetString()!))
            ? throw Json.Error(value, $"the default {Excerpt.Of(value)} is not in \"symbols\". Use one of them.")
            : type;
    }

    private string AddName(AvroType owner, JsonElement json, string what)
    {
        string name = json.ValueKind == JsonValueKind.String ? json.GetString()! : "";
        if (!IsName(name) || name.Length > SchemaLimits.MaxNameLength)
        {
            throw InvalidName(json);
        }

        Definitions.Add(176 + (2 * name.Length));
        return owner.Positions.TryAdd(name, owner.Positions.Count)
            ? name
            : throw Json.Error(json, $"{owner} has the {what} '{Excerpt.Of(name)}' twice. Rename or remove one.");
    }

    private AvroType Declare(JsonElement json, AvroKind kind, string space)
    {
        var at = Require(json, "name", JsonValueKind.String);
        if (json.TryGetProperty("namespace", out var own) &&
            own.ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
        {
            throw Json.Error(own, "a namespace must be a string. Put it in quotes.");
        }

        // Namespaces may have hyphens, because Kafka Connect derives them from topic names.
        string fullName = FullNameOf(json, space), name = fullName[(fullName.LastIndexOf('.') + 1)..];
        if (fullName.Length > SchemaLimits.MaxNameLength || !IsName(name) || IsPrimitive(name) ||
            !fullName.Split('.').All(part => part.Length > 0 && IsName("_" + part.Replace('-', '_'))))
        {
            throw InvalidName(IsName(at.GetString()) && !IsPrimitive(name) && own.ValueKind == JsonValueKind.String
                ? own
                : at);
        }

        Definitions.Add(400 + (2 * fullName.Length));
        if (Declarations.TryGetValue(fullName, out var earlier))
        {
            _replaced.Add(earlier.Document != Json ? earlier : throw Json.Error(
                at, $"the type {Excerpt.Of(fullName)} is defined twice. Define it once, and use its name elsewhere."));
        }

        Declarations[fullName] = new AvroDeclaration(fullName, Json, json);
        if (earlier is not null || !_named.TryGetValue(fullName, out var type))
        {
            type = _named[fullName] = new AvroType(AvroKind.Undefined, fullName);
        }

        type.Kind = kind;
        type.Aliases = Aliases(json, NamespaceOf(fullName));
        return type;
    }

    private string[] Aliases(JsonElement json, string space)
    {
        if (!json.TryGetProperty("aliases", out _))
        {
            return [];
        }

        var aliases = new List<string>();
        foreach (var alias in Require(json, "aliases", JsonValueKind.Array).EnumerateArray())
        {
            aliases.Add(alias.ValueKind == JsonValueKind.String
                ? Qualify(alias.GetString()!, space)
                : throw Json.Error(alias, "an alias must be a string. Put it in quotes."));
            Definitions.Add(64 + (2 * aliases[^1].Length));
        }

        return [.. aliases];
    }

    private SchemaException InvalidName(JsonElement at) => Json.Error(
        at,
        $"{Excerpt.Of(at)} is not a valid name here. Use at most {SchemaLimits.MaxNameLength} letters, digits and " +
        "underscores, start with a letter, and avoid the names of primitive types.");

    private JsonElement Require(JsonElement json, string key, JsonValueKind? kind = null) =>
        !json.TryGetProperty(key, out var value) ? throw Json.Error(json, $"this object has no \"{key}\". Add it.")
        : kind is null || value.ValueKind == kind ? value
        : throw Json.Error(
            value,
            $"\"{key}\" is {Excerpt.Of(value)}. Make it {(kind == JsonValueKind.Array ? "an array" : "a string")}.");
}
