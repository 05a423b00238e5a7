using System.Net;

namespace Broker.Client.SchemaRegistry.Serialization;

/// <summary>
/// What the serdes of all formats need from the registry, cached. It decides which errors are an outage, and which are
/// the fault of a record. Thread-safe.
/// </summary>
public sealed class SchemaResolver<TParsed>
    where TParsed : class
{
    private readonly ISchemaRegistryClient _registry;
    private readonly SchemaSerdeOptions _options;
    private readonly SchemaType _type;
    private readonly SchemaParser<TParsed> _parse;
    private readonly LoadingCache<int, TParsed> _byId;
    private readonly LoadingCache<(string Topic, bool IsKey, LocalSchema Schema), Target> _targets;

    /// <summary>Creates the resolver of one serde. Null options select the defaults.</summary>
    public SchemaResolver(
        ISchemaRegistryClient registry, SchemaSerdeOptions? options, SchemaType type, SchemaParser<TParsed> parse)
    {
        ArgumentNullException.ThrowIfNull(registry);
        (_registry, _options, _type, _parse) = (registry, options ?? new(), type, parse);
        OptionChecks.Defined(_options.Selection, nameof(_options.Selection));
        OptionChecks.Defined(_options.SubjectNameStrategy, nameof(_options.SubjectNameStrategy));
        SchemaRegistryOptions caching = (registry as SchemaRegistryClient)?.Options ?? new();
        _byId = new(caching, LoadByIdAsync);
        _targets = new(
            caching,
            key => LoadTargetAsync(SubjectOf(key.Topic, key.IsKey, key.Schema), key.Schema),
            _options.Selection == SchemaSelection.Latest ? caching.LatestCacheTime : null);
    }

    /// <summary>Whether <see cref="Target.Parsed"/> is also needed for the application's own schema.</summary>
    public bool ParsesOwnSchema { get; init; }

    /// <summary>The schema that a record was written with.</summary>
    public ValueTask<TParsed> ForReadingAsync(int id, CancellationToken token) => _byId.GetAsync(id, token);

    /// <summary>The schema to write a record with.</summary>
    public ValueTask<SchemaResolver<TParsed>.Target> ForWritingAsync(
        SerdeContext context, LocalSchema schema, CancellationToken token) =>
        _targets.GetAsync((context.Topic, context.IsKey, schema), token);

    private static bool IsMissing(Exception error) => error is SchemaRegistryException
    {
        ErrorCode: SchemaErrorCodes.SchemaNotFound or SchemaErrorCodes.SubjectNotFound
            or SchemaErrorCodes.VersionNotFound,
    };

    // Wrong credentials and wrong URLs count as an outage: the same record works once they are fixed.
    private static bool IsOutage(Exception error) => error switch
    {
        SchemaRegistryException e => e.IsTransient || e.ErrorCode == 0
            || e.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
        _ => error is not (InvalidDataException or ArgumentException),
    };

    private string SubjectOf(string topic, bool isKey, LocalSchema schema)
    {
        return _options.Subject ?? _options.SubjectNameStrategy switch
        {
            SubjectNameStrategy.Topic => $"{topic}-{(isKey ? "key" : "value")}",
            SubjectNameStrategy.Record => Name(),
            _ => $"{topic}-{Name()}",
        };

        string Name() => schema.RecordName ?? throw new InvalidOperationException(
            $"the strategy {_options.SubjectNameStrategy} needs a named Avro type or a JSON schema with a title");
    }

    private async Task<TParsed> LoadByIdAsync(int id)
    {
        SchemaDefinition schema;
        IReadOnlyDictionary<string, SchemaDefinition> references;
        try
        {
            schema = await _registry.GetSchemaAsync(id).ConfigureAwait(false);
            references = await _registry.ResolveReferencesAsync(schema).ConfigureAwait(false);
        }
        catch (Exception e) when (!IsMissing(e) && e is not InvalidDataException)
        {
            throw new SerdeUnavailableException($"can't get schema {id}: {e.Message}", e);
        }

        return Parse(id, schema, references);
    }

    private async Task<Target> LoadTargetAsync(string subject, LocalSchema local)
    {
        int id;
        SchemaDefinition schema;
        IReadOnlyDictionary<string, SchemaDefinition>? references = null;
        try
        {
            (id, schema) = await SelectAsync(subject, local).ConfigureAwait(false);
            if (ParsesOwnSchema || _options.Selection == SchemaSelection.Latest)
                references = await _registry.ResolveReferencesAsync(schema).ConfigureAwait(false);
        }
        catch (Exception e) when (IsOutage(e))
        {
            throw new SerdeUnavailableException($"can't get the schema id for subject '{subject}': {e.Message}", e);
        }

        return new(id, references is null ? null : Parse(id, schema, references));
    }

    private async Task<(int Id, SchemaDefinition Schema)> SelectAsync(string subject, LocalSchema local)
    {
        if (_options.Selection == SchemaSelection.Latest)
        {
            RegisteredSchema latest = await _registry.GetVersionAsync(subject).ConfigureAwait(false);

            // Ignoring a rule could send a field in the clear that has to be encrypted.
            return latest.RuleSet is null ? (latest.Id, latest.Schema) : throw new InvalidDataException(
                $"version {latest.Version} of subject '{subject}' has a rule set, which is not supported; "
                + "write it with Confluent's serializers");
        }

        SchemaDefinition schema = await WithImportsAsync(local, []).ConfigureAwait(false);
        int id = _options.Selection == SchemaSelection.Register
            ? await _registry.RegisterAsync(subject, schema, _options.Normalize).ConfigureAwait(false)
            : (await LookUpAsync(subject, schema).ConfigureAwait(false)).Id;
        return (id, schema);
    }

    private async Task<SchemaDefinition> WithImportsAsync(LocalSchema local, Dictionary<string, int> versions)
    {
        List<SchemaReference> references = [.. local.Definition.References];
        foreach ((string name, LocalSchema import) in local.Imports)
        {
            if (!versions.TryGetValue(name, out int version))
            {
                SchemaDefinition imported = await WithImportsAsync(import, versions).ConfigureAwait(false);
                if (_options.Selection == SchemaSelection.Register)
                    await _registry.RegisterAsync(name, imported, _options.Normalize).ConfigureAwait(false);
                version = versions[name] = (await LookUpAsync(name, imported).ConfigureAwait(false)).Version;
            }

            references.Add(new(name, name, version));
        }

        return local.Definition with { References = references };
    }

    private async Task<RegisteredSchema> LookUpAsync(string subject, SchemaDefinition schema) =>
        await _registry.FindAsync(subject, schema, _options.Normalize).ConfigureAwait(false)
        ?? throw new SchemaRegistryException(
            $"subject '{subject}' does not have the value's schema; register it, or use SchemaSelection.Latest")
        {
            StatusCode = HttpStatusCode.NotFound,
            ErrorCode = SchemaErrorCodes.SchemaNotFound,
        };

    private TParsed Parse(int id, SchemaDefinition schema, IReadOnlyDictionary<string, SchemaDefinition> references) =>
        schema.Type == _type
            ? _parse(schema, references)
            : throw new InvalidDataException($"schema {id} is {schema.Type}, but the serde is for {_type}");

    /// <summary>The schema that a record is written with.</summary>
    /// <param name="Id">The id to write.</param>
    /// <param name="Parsed">Its schema, if that is the latest version or <see cref="ParsesOwnSchema"/> is set.</param>
    public sealed record Target(int Id, TParsed? Parsed);
}
