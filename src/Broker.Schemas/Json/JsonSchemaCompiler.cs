using System.Text.Json;

namespace Broker.Schemas;

/// <summary>Turns JSON schemas of draft 4 to 2020-12 into a graph of subschemas, with references resolved.</summary>
internal sealed class JsonSchemaCompiler : IDisposable
{
    /// <summary>Subschemas that may apply to one value, counted once for each way of reaching them.</summary>
    private const long MaxExpansion = 1_000_000;

    private readonly List<SchemaJson> _documents = [];
    private readonly Dictionary<string, JsonSchemaResource> _resources = [];
    private readonly Dictionary<string, JsonSchemaResource?> _onlyDynamicAnchors = [];
    private readonly Dictionary<(SchemaJson, int), Subschema> _compiled = [];
    private readonly Dictionary<Subschema, (SchemaJson Json, JsonElement At)> _sources = [];
    private readonly Dictionary<Subschema, (int Height, long Expansion)?> _measured = [];
    private readonly Queue<Reference> _references = new();
    private readonly JsonAssertions _assertions;

    public JsonSchemaCompiler() => _assertions = new JsonAssertions(Definitions);

    public Definitions Definitions { get; } = new();

    /// <summary>The JSON is valid until the compiler is disposed.</summary>
    public (Subschema Root, JsonElement Json) Compile(SchemaSource main, List<SchemaSource> references)
    {
        var (root, outermost) = CompileDocument(main, JsonDraft.Draft7);
        references.ForEach(reference => CompileDocument(reference, outermost.Draft));
        while (_references.TryDequeue(out var reference))
        {
            reference.From.AllOf = [.. reference.From.AllOf, Resolve(reference, outermost)];
        }

        foreach (var (schema, source) in _sources)
        {
            Measure(schema, source, 0);
        }

        return (root, outermost.Root);
    }

    public void Dispose() => _documents.ForEach(document => document.Dispose());

    private static string? Text(JsonElement json, string keyword) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(keyword, out var value) &&
        value.ValueKind == JsonValueKind.String
            ? value.GetString()
            : null;

    private static string IdOf(JsonElement json, JsonDraft draft) =>
        (draft == JsonDraft.Draft4 ? Text(json, "id") : null) ?? Text(json, "$id") ?? "";

    private static JsonElement.ObjectEnumerator Members(JsonProperty keyword, JsonSchemaResource scope) =>
        keyword.Value.ValueKind == JsonValueKind.Object
            ? keyword.Value.EnumerateObject()
            : throw JsonAssertions.Invalid(scope.Json, keyword.Name, keyword.Value, "an object");

    private (Subschema, JsonSchemaResource) CompileDocument(SchemaSource source, JsonDraft inherited)
    {
        var json = new SchemaJson(source);
        _documents.Add(json);
        string name = JsonSchemaResource.Split(source.Name ?? "").Url;
        string url = JsonSchemaResource.Resolve(JsonSchemaResource.LocalUrl, name) ?? JsonSchemaResource.LocalUrl;
        var document = new JsonSchemaResource(json, json.Root, url, JsonSchemaResource.DraftOf(json.Root, inherited));
        var resource = ResourceOf(json.Root, document);
        _resources.TryAdd(url, resource);
        return (Compile(json.Root, resource, 0), resource);
    }

    /// <summary>A new resource if the schema has its own URL, and otherwise the enclosing one.</summary>
    private JsonSchemaResource ResourceOf(JsonElement json, JsonSchemaResource scope)
    {
        string id = JsonSchemaResource.Split(IdOf(json, scope.Draft)).Url;
        if (id.Length == 0)
        {
            return scope;
        }

        string url = JsonSchemaResource.Resolve(scope.Url, id) ?? throw scope.Json.Error(
            json,
            $"the id '{Excerpt.Of(id)}' is invalid. Use a URL of {SchemaLimits.MaxNameLength} characters at most.");
        if (url == scope.Url)
        {
            return scope;
        }

        var resource = new JsonSchemaResource(scope.Json, json, url, JsonSchemaResource.DraftOf(json, scope.Draft));
        _resources.TryAdd(url, resource);
        return resource;
    }

    private Subschema Compile(JsonElement json, JsonSchemaResource scope, int depth)
    {
        int offset = scope.Json.OffsetOf(json);
        if (_compiled.TryGetValue((scope.Json, offset), out var schema))
        {
            return schema;
        }

        if (!Nesting.Allows(depth, SchemaLimits.MaxSchemaDepth))
        {
            throw scope.Json.TooDeep(json);
        }

        schema = _compiled[(scope.Json, offset)] = Create(json, scope);
        if (json.ValueKind != JsonValueKind.Object)
        {
            schema.Types = json.ValueKind == JsonValueKind.True ? JsonTypes.All
                : json.ValueKind == JsonValueKind.False ? JsonTypes.None
                : throw scope.Json.Error(
                    json, $"{Excerpt.Of(json)} is not a schema. Use an object such as {{\"type\": \"string\"}}.");
            return schema;
        }

        // Up to draft 7, $ref hides the keywords beside it.
        bool onlyReference = scope.Draft <= JsonDraft.Draft7 && json.TryGetProperty("$ref", out _);
        if (!onlyReference)
        {
            scope = offset == scope.Json.OffsetOf(scope.Root) ? scope : ResourceOf(json, scope);
            AddAnchors(json, scope);
        }

        foreach (var keyword in json.EnumerateObject())
        {
            if (!onlyReference || keyword.Name is "$ref" or "definitions" or "$defs")
            {
                ReadKeyword(schema, json, keyword, scope, depth + 1);
            }
        }

        return schema;
    }

    private Subschema Create(JsonElement json, JsonSchemaResource scope)
    {
        Definitions.Add(280);
        var schema = new Subschema();
        _sources[schema] = (scope.Json, json);
        return schema;
    }

    private void AddAnchors(JsonElement json, JsonSchemaResource scope)
    {
        string? dynamic = scope.Draft == JsonDraft.Draft2020 ? Text(json, "$dynamicAnchor") : null;
        string?[] names = [JsonSchemaResource.Split(IdOf(json, scope.Draft)).Fragment, Text(json, "$anchor"), dynamic];
        foreach (string name in names.OfType<string>().Where(name => name.Length > 0))
        {
            scope.Anchors.TryAdd(name, json);
        }

        if (scope.Draft == JsonDraft.Draft2019 && json.TryGetProperty("$recursiveAnchor", out var recursive) &&
            recursive.ValueKind == JsonValueKind.True && scope.Json.OffsetOf(json) == scope.Json.OffsetOf(scope.Root))
        {
            dynamic = "";
        }

        if (dynamic is not null && scope.DynamicAnchors.Add(dynamic) && !_onlyDynamicAnchors.TryAdd(dynamic, scope))
        {
            _onlyDynamicAnchors[dynamic] = null;
        }
    }

    private void ReadKeyword(
        Subschema schema, JsonElement parent, JsonProperty keyword, JsonSchemaResource scope, int depth)
    {
        var (name, value, draft) = (keyword.Name, keyword.Value, scope.Draft);
        switch (name)
        {
            case "$ref":
            case "$recursiveRef" when draft == JsonDraft.Draft2019:
            case "$dynamicRef" when draft == JsonDraft.Draft2020:
                _references.Enqueue(value.ValueKind == JsonValueKind.String
                    ? new Reference(schema, value, scope, IsDynamic: name != "$ref")
                    : throw JsonAssertions.Invalid(scope.Json, name, value, "a URL such as \"#/$defs/name\""));
                break;
            case "definitions" or "$defs":
                foreach (var definition in Members(keyword, scope))
                {
                    Compile(definition.Value, scope, depth);
                }

                break;
            case "allOf":
                schema.AllOf = [.. schema.AllOf, .. Several(1)];
                break;
            case "anyOf":
                schema.AnyOf = Several(1);
                break;
            case "oneOf":
                schema.OneOf = Several(1);
                break;
            case "not":
                schema.Not = One();
                break;
            case "if" when draft >= JsonDraft.Draft7:
                schema.If = One();
                break;
            case "then" when draft >= JsonDraft.Draft7:
                schema.Then = Beside(One(), parent.TryGetProperty("if", out _));
                break;
            case "else" when draft >= JsonDraft.Draft7:
                schema.Else = Beside(One(), parent.TryGetProperty("if", out _));
                break;
            case "items" when value.ValueKind != JsonValueKind.Array:
                schema.Items = One();
                break;
            case "items" when draft == JsonDraft.Draft2020:
                throw scope.Json.Error(value, "in draft 2020-12, \"items\" is one schema. Use \"prefixItems\".");
            case "items":
            case "prefixItems" when draft == JsonDraft.Draft2020:
                schema.PrefixItems = Several(0);
                break;
            case "additionalItems" when draft < JsonDraft.Draft2020:
                bool tuple = parent.TryGetProperty("items", out var items) && items.ValueKind == JsonValueKind.Array;
                schema.Items = Beside(One(), tuple) ?? schema.Items;
                break;
            case "contains" when draft >= JsonDraft.Draft6:
                (schema.Contains, schema.ContainsEvaluates) = (One(), draft == JsonDraft.Draft2020);
                if (draft < JsonDraft.Draft2019 || !parent.TryGetProperty("minContains", out _))
                {
                    schema.ContainsCount = schema.ContainsCount with { Min = 1 };
                }

                break;
            case "unevaluatedItems" when draft >= JsonDraft.Draft2019:
                schema.UnevaluatedItems = One();
                break;
            case "properties":
                schema.Properties = Members(keyword, scope).ToDictionary(each => each.Name, each => Of(each.Value));
                Definitions.Bytes += 200 + schema.Properties.Keys.Sum(key => 72L + (2 * key.Length));
                break;
            case "patternProperties":
                schema.PatternProperties =
                [
                    .. Members(keyword, scope).OrderBy(each => each.Name, StringComparer.Ordinal)
                        .Select(each => (_assertions.Pattern(scope.Json, each.Value, each.Name), Of(each.Value))),
                ];
                break;
            case "additionalProperties":
                schema.AdditionalProperties = One();
                break;
            case "propertyNames" when draft >= JsonDraft.Draft6:
                schema.PropertyNames = One();
                break;
            case "unevaluatedProperties" when draft >= JsonDraft.Draft2019:
                schema.UnevaluatedProperties = One();
                break;
            case "dependencies":
            case "dependentRequired" or "dependentSchemas" when draft >= JsonDraft.Draft2019:
                schema.AllOf =
                    [.. schema.AllOf, .. Members(keyword, scope).Select(each => Dependency(each, scope, depth))];
                break;
            default:
                _assertions.Read(schema, parent, name, value, scope);
                break;
        }

        // A keyword without its partner asserts nothing, but references may still point into it.
        static Subschema? Beside(Subschema compiled, bool hasPartner) => hasPartner ? compiled : null;

        Subschema Of(JsonElement json) => Compile(json, scope, depth);

        Subschema One() => Of(value);

        Subschema[] Several(int min) => value.ValueKind == JsonValueKind.Array && value.GetArrayLength() >= min
            ? [.. value.EnumerateArray().Select(Of)]
            : throw JsonAssertions.Invalid(scope.Json, name, value, "an array of one or more schemas");
    }

    /// <summary>A dependency is a condition: if the value is an object with the property, then the rest.</summary>
    private Subschema Dependency(JsonProperty dependency, JsonSchemaResource scope, int depth)
    {
        var schema = Create(dependency.Value, scope);
        schema.If = Create(dependency.Value, scope);
        (schema.If.Types, schema.If.Required) = (JsonTypes.Object, [dependency.Name]);
        Definitions.Bytes += 200 + (2 * dependency.Name.Length);
        if (dependency.Value.ValueKind == JsonValueKind.Array)
        {
            schema.Then = Create(dependency.Value, scope);
            schema.Then.Required = _assertions.Names(scope.Json, dependency.Name, dependency.Value);
        }
        else
        {
            schema.Then = Compile(dependency.Value, scope, depth);
        }

        return schema;
    }

    private Subschema Resolve(Reference reference, JsonSchemaResource outermost)
    {
        var (url, fragment) = JsonSchemaResource.Split(reference.At.GetString()!);
        var json = reference.Scope.Json;

        // Registries name a reference as it is spelled in $ref, whatever the $id around it.
        var resource = url.Length == 0 ? reference.Scope
            : Named(reference.Scope.Url) ?? Named(JsonSchemaResource.LocalUrl) ?? throw json.Error(
                reference.At,
                $"'{Excerpt.Of(url)}' is unknown, and schemas are never downloaded. Register that schema, and add " +
                "a reference with this name.");

        // A dynamic reference means the outermost resource on the way that has the anchor. Where that is the same for
        // every way, it is an ordinary reference, and schemas can be compared.
        if (reference.IsDynamic && resource.DynamicAnchors.Contains(fragment))
        {
            resource = outermost.DynamicAnchors.Contains(fragment)
                ? outermost
                : _onlyDynamicAnchors[fragment] ?? throw json.Error(
                    reference.At,
                    "several schemas define this dynamic anchor. Define it in the root schema too, or use $ref.");
        }

        return Compile(
            resource.Find(fragment) ?? throw json.Error(
                reference.At, $"nothing is at {Excerpt.Of(reference.At)}. Fix the path, or add the definition."),
            resource,
            0);

        JsonSchemaResource? Named(string baseUrl) =>
            JsonSchemaResource.Resolve(baseUrl, url) is { } absolute ? _resources.GetValueOrDefault(absolute) : null;
    }

    /// <summary>Refuses a schema whose evaluation of a single value would be endless, too deep or too long.</summary>
    private (int Height, long Expansion) Measure(Subschema schema, (SchemaJson Json, JsonElement At) source, int depth)
    {
        if (_measured.TryGetValue(schema, out var known))
        {
            return known ?? throw source.Json.Error(
                source.At,
                "this schema refers to itself for the same value, which never ends. " +
                "Put the $ref under \"properties\" or \"items\".");
        }

        _measured[schema] = null;
        (int height, long expansion) = (Nesting.Allows(depth, SchemaLimits.MaxDeclarationDepth) ? 0 : int.MaxValue, 1);
        foreach (var inner in height == 0 ? schema.InPlace : [])
        {
            var measured = Measure(inner, _sources[inner], depth + 1);
            (height, expansion) = (Math.Max(height, measured.Height + 1), expansion + measured.Expansion);
        }

        if (height > SchemaLimits.MaxDeclarationDepth || expansion > MaxExpansion)
        {
            throw source.Json.Error(
                source.At,
                $"$ref, allOf and similar keywords are chained more than {SchemaLimits.MaxDeclarationDepth} deep " +
                $"here, or apply more than {MaxExpansion:N0} subschemas to one value. Combine fewer schemas.");
        }

        var listed = schema.Values?.Values.Aggregate(JsonTypes.None, (all, each) => all | Subschema.TypeOf(each));
        schema.Admits = schema.AllOf.Aggregate(schema.Types, (all, each) => all & each.Admits) &
            Any(schema.AnyOf) & Any(schema.OneOf) & (listed ?? JsonTypes.All);
        _measured[schema] = (height, expansion);
        return (height, expansion);

        static JsonTypes Any(Subschema[] branches) =>
            branches.Length == 0 ? JsonTypes.All : branches.Aggregate(JsonTypes.None, (all, each) => all | each.Admits);
    }

    private sealed record Reference(Subschema From, JsonElement At, JsonSchemaResource Scope, bool IsDynamic);
}
