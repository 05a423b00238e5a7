using System.Globalization;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// Hashes what Avro's libraries keep of a schema, so that a file equals the text that they print for it. Named types
/// are hashed one after another, wherever they are defined, which makes inlined and referenced ones alike.
/// </summary>
internal sealed class AvroIdentity(AvroDeclarations declarations, Digest digest, SchemaMatch match)
{
    /// <summary>Java drops these from a type that has no use for them.</summary>
    private static readonly string[] TypeKeys =
        ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "size", "items", "values"];

    private static readonly string[] FieldKeys = ["name", "type", "doc", "aliases", "order", "default"];

    private readonly Queue<AvroDeclaration> _pending = new();
    private readonly bool _generated = match.HasFlag(SchemaMatch.Generated);

    /// <summary>The named types so far, each with the logical type of its definition.</summary>
    private readonly Dictionary<string, string?> _used = [];

    private bool IgnoresDocs { get; init; }

    /// <summary>Of one definition, without its documentation or the content of the named types that it uses.</summary>
    public static UInt128 Of(AvroDeclarations declarations, AvroDeclaration declaration)
    {
        using var own = new Digest();
        new AvroIdentity(declarations, own, SchemaMatch.Generated) { IgnoresDocs = true }.AddDefinition(declaration);
        return own.Value;
    }

    public void Add(JsonElement schema)
    {
        AddType(schema, "");
        while (_pending.TryDequeue(out var next))
        {
            AddDefinition(next);
        }
    }

    private static string TextOf(JsonElement json, string key) =>
        json.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private static string? LogicalTypeIn(IEnumerable<JsonElement> objects) => objects
        .Where(json => TextOf(json, "logicalType") != "")
        .Select(json => $"{TextOf(json, "logicalType")} {AvroParser.Integer(json, "precision")} " +
            $"{AvroParser.Integer(json, "scale") ?? 0}")
        .FirstOrDefault();

    /// <summary>Java drops all attributes on a use of a name, but Apache.Avro for .NET obeys a logical type.</summary>
    private void AddUse(List<JsonElement> objects, AvroDeclaration named)
    {
        if (!match.HasFlag(SchemaMatch.Rewritten) && LogicalTypeIn(objects) is { } logical &&
            logical != _used[named.FullName])
        {
            digest.Add("@" + logical);
        }
    }

    private void AddType(JsonElement type, string space)
    {
        List<JsonElement> objects = [];
        while (type.ValueKind == JsonValueKind.Object && declarations.Find(type, space) is null)
        {
            objects.Add(type);
            if (AvroParser.KindOf(type) is "array" or "map")
            {
                break;
            }

            type = type.GetProperty("type");
        }

        if (declarations.Find(type, space) is { } named)
        {
            digest.Add("." + named.FullName);
            if (!_used.ContainsKey(named.FullName))
            {
                _used[named.FullName] = LogicalTypeIn([named.Json, named.Wrapper ?? named.Json]);
                _pending.Enqueue(named);
            }

            AddUse(objects, named);
            return;
        }

        if (type.ValueKind == JsonValueKind.Array)
        {
            digest.Add(type.EnumerateArray(), branch => AddType(branch, space));
        }
        else if (AvroParser.KindOf(type) is { } kind)
        {
            digest.Add(kind);
            AddType(type.GetProperty(kind == "array" ? "items" : "values"), space);
        }
        else
        {
            digest.Add(type.GetString()!);
        }

        // A default has no effect here, and Apache.Avro for .NET drops it.
        AddAttributes(objects, _generated ? [.. TypeKeys, "default"] : TypeKeys);
    }

    private void AddDefinition(AvroDeclaration declaration)
    {
        var json = declaration.Json;
        string kind = AvroParser.KindOf(json)!, space = AvroParser.NamespaceOf(declaration.FullName);
        digest.Add(kind);
        AddDocAndAliases(json, space);
        if (kind is "enum" or "fixed")
        {
            digest.Add(json.GetProperty(kind == "enum" ? "symbols" : "size"), sorted: true, rounds: false);
        }
        else
        {
            digest.Add(json.GetProperty("fields").EnumerateArray(), field => AddField(field, space));
        }

        AddAttributes(
            declaration.Wrapper is { } wrapper ? [json, wrapper] : [json],
            kind == "enum" && TextOf(json, "default") == "" ? [.. TypeKeys, "default"] : TypeKeys);
    }

    private void AddField(JsonElement field, string space)
    {
        var type = field.GetProperty("type");
        digest.Add(TextOf(field, "name"));
        AddType(type, space);
        AddDocAndAliases(field, "");

        // Apache.Avro for .NET does not print the order.
        string order = TextOf(field, "order").ToUpperInvariant();
        digest.Add(order == "ASCENDING" || _generated ? "" : order);
        if (!field.TryGetProperty("default", out var value))
        {
            digest.Add("");
        }
        else if ((AvroParser.KindOf(type) ?? TextOf(field, "type")) is "float" or "double" &&
            double.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out double real))
        {
            // Java also reads such a default from a string.
            digest.Add("=" + real.ToString(CultureInfo.InvariantCulture));
        }
        else
        {
            digest.Add(value, sorted: true, rounds: true);
        }

        AddAttributes([field], FieldKeys);
    }

    private void AddDocAndAliases(JsonElement json, string space)
    {
        digest.Add(IgnoresDocs ? "" : TextOf(json, "doc"));
        var names = json.TryGetProperty("aliases", out var aliases)
            ? aliases.EnumerateArray().Select(alias => alias.GetString()!)
            : [];

        // Java prints an alias of the null namespace without its dot.
        names = names.Select(name => AvroParser.Qualify(_generated ? name.TrimStart('.') : name, space));
        digest.Add(names.Distinct().Order(StringComparer.Ordinal), digest.Add);
    }

    private void AddAttributes(List<JsonElement> objects, string[] reserved) => digest.Add(
        objects.SelectMany(json => json.EnumerateObject())
            .Where(each => !reserved.Contains(each.Name) && !(_generated && each.Name == "avro.java.string"))
            .DistinctBy(each => each.Name).OrderBy(each => each.Name, StringComparer.Ordinal),
        attribute =>
        {
            digest.Add(attribute.Name);
            digest.Add(attribute.Value, sorted: true, rounds: true);
        });
}
