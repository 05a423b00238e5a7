using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Broker.SchemaRegistry.State;
using Broker.Schemas;
using static Broker.Schemas.SchemaMatch;

namespace Broker.SchemaRegistry.Rules;

/// <summary>A client's schema for a subject, parsed and with its references resolved. One thread at a time.</summary>
internal sealed class Candidate
{
    private const int MaxConflicts = 100;

    /// <summary>Characters of the names and subjects of direct references, which one record of the log holds.</summary>
    private const int MaxReferencesLength = 200_000;

    /// <summary>A small request can refer to large schemas, and many requests may wait for the log.</summary>
    private const int MaxRetainedBytes = 128 << 10;

    private readonly ParsedSchema? _parsed;
    private readonly string _text;
    private readonly string? _warning;
    private readonly bool _isNormalized;
    private readonly bool _isDescriptor;
    private readonly SchemaIdentities _identities = new();

    /// <summary>Saves the work when a registration is planned again after another broker's write.</summary>
    private readonly Dictionary<(UInt128 Other, bool IsForward, bool IsLenient), IReadOnlyList<Incompatibility>>
        _checked = [];

    /// <exception cref="RegistryException">The schema or a reference is invalid.</exception>
    public Candidate(RegistryState state, string subject, SchemaRequest request)
    {
        (Subject, Request) = (subject, request);
        _isNormalized = request.Normalize || state.EffectiveConfig(subject).Normalize == true;
        StoredReference[] references = [.. request.References.Select(each => Resolve(state, request.Format, each))];
        StoredReference[] sorted = [.. references.OrderBy(each => each.Name, StringComparer.Ordinal)];
        if (references.DistinctBy(each => each.Name).Count() != references.Length)
            throw SchemaParser.Invalid("two references have the same name.");
        if (references.Sum(each => each.Name.Length + each.Subject.Length) > MaxReferencesLength)
            throw SchemaParser.Invalid($"its references have over {MaxReferencesLength} characters. Use fewer.");

        ParsedSchema parsed = SchemaParser.Parse(state, request.Format, request.Text, references);
        _warning = parsed.Warning;
        _isDescriptor = parsed is ProtobufSchema { IsFromDescriptor: true };
        _parsed = parsed.EstimatedBytes <= MaxRetainedBytes ? parsed : null;
        _text = _isNormalized ? parsed.Normalized : parsed.Canonical;
        UInt128 normalized = HashOf(request.Format, parsed.Normalized, sorted);
        Schema = new StoredSchema(0)
        {
            Format = request.Format,
            Hash = _isNormalized ? normalized : HashOf(request.Format, _text, references),
            NormalizedHash = normalized,
            References = _isNormalized ? sorted : references,
            Metadata = request.Metadata,
        };
    }

    public string Subject { get; }

    public SchemaRequest Request { get; }

    /// <summary>Without an id and a text.</summary>
    public StoredSchema Schema { get; }

    public StoredSchema ToStored(int id) => (Schema with { Id = id }).WithText(_text);

    /// <summary>The version for a lookup: the closest match, and of those the latest.</summary>
    public SubjectVersion? FindIn(RegistryState state, Deleted deleted, CancellationToken token) =>
        FindText(state, deleted)
        ?? LookupMatches().SelectMany(match => FindSpellings(state, deleted, match, token)).FirstOrDefault();

    /// <summary>
    /// The version that a registration would repeat. It is stricter than a lookup, so that a new reference or a new
    /// hint for code generators can be registered.
    /// </summary>
    public SubjectVersion? FindRepeated(RegistryState state, CancellationToken token) =>
        FindText(state, Deleted.Exclude)
        ?? FindSpellings(state, Deleted.Exclude, _isDescriptor ? (Generated, Generated) : (None, None), token)
            .FirstOrDefault(each => Schema.References.Length == 0
                || OwnReferences(Schema).SetEquals(OwnReferences(state.Schemas[each.Id])));

    /// <summary>Checks the schema as a registration does. Empty if it is compatible.</summary>
    /// <param name="only">The version to check against, in place of those that the level selects.</param>
    public List<Conflict> FindConflicts(
        RegistryState state, SchemaParser parser, SubjectVersion? only, CancellationToken token)
    {
        // Imports and lookups do not come here, so they accept what another registry has accepted.
        if (_warning is not null)
            throw SchemaParser.Invalid(_warning);

        SubjectConfig config = state.EffectiveConfig(Subject);
        (CompatibilityLevel level, bool isLenient) = (config.Compatibility!.Value, config.IsLenient == true);
        bool backward = level is not (CompatibilityLevel.Forward or CompatibilityLevel.ForwardTransitive);
        bool forward = level is not (CompatibilityLevel.Backward or CompatibilityLevel.BackwardTransitive);
        bool isTransitive = level is CompatibilityLevel.BackwardTransitive or CompatibilityLevel.ForwardTransitive
            or CompatibilityLevel.FullTransitive;
        IEnumerable<SubjectVersion> earlier = level == CompatibilityLevel.None ? []
            : isTransitive && only is null ? state.VersionsOf(Subject, Deleted.Exclude).Reverse()
            : (only ?? state.LatestOf(Subject, Deleted.Exclude)) is { } one ? [one]
            : [];

        List<Conflict> conflicts = [];
        ParsedSchema? own = _parsed;
        if (config.ValidateFields == true)
        {
            IEnumerable<SubjectVersion> before = state.VersionsOf(Subject, Deleted.Exclude).Reverse()
                .SkipWhile(each => each.Version > only?.Version);
            own = Parse(state);
            conflicts.AddRange(ReservedFields.Check(state, own, Schema.Metadata, before).Take(MaxConflicts));
        }

        foreach (SubjectVersion version in earlier.TakeWhile(_ => conflicts.Count < MaxConflicts))
        {
            token.ThrowIfCancellationRequested();
            if (backward)
                Check(version, isForward: false);
            if (forward)
                Check(version, isForward: true);
        }

        return conflicts;

        void Check(SubjectVersion version, bool isForward)
        {
            StoredSchema other = state.Schemas[version.Id];
            if (!_checked.TryGetValue((other.Hash, isForward, isLenient), out IReadOnlyList<Incompatibility>? found))
            {
                ParsedSchema old = parser.Get(state, other);
                own ??= Parse(state);
                (ParsedSchema reader, ParsedSchema writer) = isForward ? (old, own) : (own, old);
                _checked[(other.Hash, isForward, isLenient)] = found = reader.CheckCanRead(writer, isLenient);
            }

            conflicts.AddRange(found.Select(each => new Conflict(version.Version, isForward, each.Path, each.Reason)));
        }
    }

    public static RegistryException MissingReference(string name, string subject, int version) => SchemaParser.Invalid(
        $"reference '{name}' needs version {version} of subject '{subject}', which does not exist or is deleted.");

    private SubjectVersion? FindText(RegistryState state, Deleted deleted) => state.Equivalents(Schema)
        .Where(each => (_isNormalized || each.Hash == Schema.Hash) && FitsMetadata(each))
        .SelectMany(each => state.UsesOf(each.Id, Subject))
        .Where(each => each.Matches(deleted))
        .MaxBy(each => (!each.IsDeleted, each.Version));

    /// <summary>Closest first. Rewriting both sides would match two schemas that state different meanings.</summary>
    private IEnumerable<(SchemaMatch Own, SchemaMatch Stored)> LookupMatches()
    {
        yield return (None, None);
        yield return (Generated, Generated);

        // A Java client has rewritten the registered file. It leaves normalizing to the registry.
        if (Schema.Format == SchemaFormat.Avro)
            yield return (Generated, Generated | Rewritten);

        // Confluent's registry has rewritten the client's text, and that version was imported.
        yield return (Generated | Rewritten, Generated);
    }

    /// <summary>A cancelled search has not been in vain: the identities of stored schemas are kept.</summary>
    private IEnumerable<SubjectVersion> FindSpellings(
        RegistryState state, Deleted deleted, (SchemaMatch Own, SchemaMatch Stored) match, CancellationToken token)
    {
        SchemaMatch order = _isNormalized ? Normalized : None;
        foreach (SubjectVersion version in state.VersionsOf(Subject, deleted).Reverse().OrderBy(each => each.IsDeleted))
        {
            token.ThrowIfCancellationRequested();
            StoredSchema other = state.Schemas[version.Id];
            if (other.Format == Schema.Format && FitsMetadata(other)
                && _identities.Get(match.Own | order, () => Parse(state)) is { } own
                && own == SchemaIdentities.Of(state, other, match.Stored | order))
            {
                yield return version;
            }
        }
    }

    private bool FitsMetadata(StoredSchema other) => Schema.Metadata is null || other.Metadata == Schema.Metadata;

    private ParsedSchema Parse(RegistryState state) =>
        _parsed ?? SchemaParser.Parse(state, Schema.Format, _text, Schema.References);

    /// <summary>Clients differ in whether they register the built-in imports.</summary>
    private static HashSet<StoredReference> OwnReferences(StoredSchema schema) =>
    [
        .. schema.References.Where(each => !ProtobufSchema.IsBuiltInImport(each.Name)
            && !each.Name.StartsWith("google/protobuf/", StringComparison.Ordinal)),
    ];

    private static StoredReference Resolve(RegistryState state, SchemaFormat format, ReferenceInfo reference)
    {
        SubjectVersion version = (reference.Version == RegistryService.Latest
                ? state.LatestOf(reference.Subject, Deleted.Exclude)
                : state.FindVersion(reference.Subject, reference.Version))
            ?? throw MissingReference(reference.Name, reference.Subject, reference.Version);
        return state.Schemas[version.Id].Format == format
            ? new StoredReference(reference.Name, version.Subject, version.Version, version.Id)
            : throw SchemaParser.Invalid($"reference '{reference.Name}' is not of type {format.Name()}.");
    }

    private static UInt128 HashOf(SchemaFormat format, string text, StoredReference[] references)
    {
        var input = new StringBuilder($"{format.Name()} {text.Length} ").Append(text);
        foreach ((string name, string subject, int version, int id) in references)
            input.Append($" {name.Length} {name} {subject.Length} {subject} {version} {id}");
        return BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(input.ToString())));
    }
}
