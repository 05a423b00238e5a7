using System.Collections.Immutable;

namespace Broker.SchemaRegistry.State;

/// <summary>The registry after a prefix of its log. Immutable, so any thread reads it without a lock.</summary>
internal sealed record RegistryState
{
    private static readonly Comparer<SubjectVersion> BySubject = Comparer<SubjectVersion>.Create(static (a, b) =>
        string.CompareOrdinal(a.Subject, b.Subject) is var order and not 0 ? order : a.Version.CompareTo(b.Version));

    private static readonly Comparer<SubjectVersion> ById = Comparer<SubjectVersion>.Create(static (a, b) =>
        a.Id != b.Id ? a.Id.CompareTo(b.Id) : BySubject.Compare(a, b));

    private static readonly Comparer<SubjectVersion> ByTarget = Comparer<SubjectVersion>.Create(static (a, b) =>
        BySubject.Compare(a, b) is var order and not 0 ? order : a.Id.CompareTo(b.Id));

    private static readonly Comparer<StoredSchema> ByHash = Comparer<StoredSchema>.Create(static (a, b) =>
        (a.NormalizedHash, a.Id).CompareTo((b.NormalizedHash, b.Id)));

    public static RegistryState Empty { get; } = new();

    /// <summary>The end of the prefix.</summary>
    public long Offset { get; init; }

    public Head Head { get; private init; } = Head.None;

    /// <summary>The estimated memory.</summary>
    public long Bytes { get; private init; }

    public ImmutableSortedDictionary<int, StoredSchema> Schemas { get; private init; } =
        ImmutableSortedDictionary<int, StoredSchema>.Empty;

    public ImmutableSortedDictionary<int, RetiredId> Retired { get; private init; } =
        ImmutableSortedDictionary<int, RetiredId>.Empty;

    /// <summary>By subject and version.</summary>
    public ImmutableSortedSet<SubjectVersion> Versions { get; private init; } =
        ImmutableSortedSet.Create<SubjectVersion>(BySubject);

    /// <summary>The live keys, apart from the head.</summary>
    public int Count => Schemas.Count + Retired.Count + Versions.Count + Configs.Count;

    private ImmutableSortedDictionary<string, SubjectConfig> Configs { get; init; } =
        ImmutableSortedDictionary.Create<string, SubjectConfig>(StringComparer.Ordinal);

    private ImmutableSortedSet<SubjectVersion> Uses { get; init; } = ImmutableSortedSet.Create<SubjectVersion>(ById);

    /// <summary>Each referenced version, with the id of the schema that refers to it.</summary>
    private ImmutableSortedSet<SubjectVersion> Referrers { get; init; } =
        ImmutableSortedSet.Create<SubjectVersion>(ByTarget);

    private ImmutableSortedSet<StoredSchema> Hashes { get; init; } = ImmutableSortedSet.Create<StoredSchema>(ByHash);

    public RegistryState Apply(Change change)
    {
        RegistryState state = Find(change.Record) is { } old ? Without(old) with { Bytes = Bytes - old.Bytes } : this;
        return change.IsRemoval ? state : state.With(change.Record) with { Bytes = state.Bytes + change.Record.Bytes };
    }

    public SubjectVersion? FindVersion(string subject, int version) =>
        Versions.TryGetValue(new(subject, version, 0, false), out SubjectVersion found) ? found : null;

    /// <summary>In ascending order.</summary>
    public IEnumerable<SubjectVersion> VersionsOf(string subject, Deleted deleted) =>
        From(Versions, new(subject, 0, 0, false))
            .TakeWhile(each => each.Subject == subject).Where(each => each.Matches(deleted));

    /// <summary>Soft-deleted ones included.</summary>
    public int CountVersions(string subject) => EndOf(subject) - PositionOf(Versions, new(subject, 0, 0, false));

    public SubjectVersion? LatestOf(string subject, Deleted deleted)
    {
        for (int i = EndOf(subject) - 1; i >= 0 && Versions[i] is var version && version.Subject == subject; i--)
        {
            if (version.Matches(deleted))
                return version;
        }

        return null;
    }

    /// <summary>In ordinal order. A subject is deleted if all its versions are.</summary>
    public IEnumerable<string> Subjects(string prefix, Deleted deleted)
    {
        for (int i = PositionOf(Versions, new(prefix, 0, 0, false)); i < Versions.Count;)
        {
            string subject = Versions[i].Subject;
            if (!subject.StartsWith(prefix, StringComparison.Ordinal))
                break;
            if (deleted == Deleted.Include || (LatestOf(subject, Deleted.Exclude) is null) == (deleted == Deleted.Only))
                yield return subject;
            i = EndOf(subject);
        }
    }

    /// <summary>The versions that have this schema, soft-deleted ones included.</summary>
    public IEnumerable<SubjectVersion> UsesOf(int id) =>
        From(Uses, new("", 0, id, false)).TakeWhile(each => each.Id == id);

    public IEnumerable<SubjectVersion> UsesOf(int id, string subject) =>
        From(Uses, new(subject, 0, id, false)).TakeWhile(each => each.Id == id && each.Subject == subject);

    /// <summary>The ids of the schemas that refer to a version.</summary>
    public IEnumerable<int> ReferrersOf(SubjectVersion version) => From(Referrers, version with { Id = 0 })
        .TakeWhile(each => BySubject.Compare(each, version) == 0).Select(each => each.Id);

    /// <summary>The schemas with the same normalized form, in the order of their ids.</summary>
    public IEnumerable<StoredSchema> Equivalents(StoredSchema schema) =>
        From(Hashes, schema with { Id = 0 }).TakeWhile(each => each.NormalizedHash == schema.NormalizedHash);

    /// <summary>Only what is set on the subject itself; the empty subject has the global settings.</summary>
    public SubjectConfig OwnConfig(string subject) => Configs.GetValueOrDefault(subject) ?? new(subject);

    /// <summary>With the global settings and the defaults filled in.</summary>
    public SubjectConfig EffectiveConfig(string subject)
    {
        SubjectConfig global = OwnConfig(""), merged = OwnConfig(subject).Or(global);
        return merged with
        {
            Compatibility = merged.Compatibility ?? CompatibilityLevel.Backward,
            Mode = global.Mode == RegistryMode.ReadOnlyOverride ? global.Mode : merged.Mode ?? RegistryMode.ReadWrite,
        };
    }

    private static int PositionOf<T>(ImmutableSortedSet<T> set, T first) =>
        set.IndexOf(first) is var index && index < 0 ? ~index : index;

    private static IEnumerable<T> From<T>(ImmutableSortedSet<T> set, T first)
    {
        for (int i = PositionOf(set, first); i < set.Count; i++)
            yield return set[i];
    }

    private static IEnumerable<SubjectVersion> TargetsOf(StoredSchema schema) =>
        schema.References.Select(each => new SubjectVersion(each.Subject, each.Version, schema.Id, false));

    // No name lies between a name and the same name followed by NUL.
    private int EndOf(string subject) => PositionOf(Versions, new(subject + "\0", 0, 0, false));

    private RegistryRecord? Find(RegistryRecord key) => key switch
    {
        StoredSchema schema => Schemas.GetValueOrDefault(schema.Id),
        SubjectVersion version => FindVersion(version.Subject, version.Version),
        SubjectConfig config => Configs.GetValueOrDefault(config.Subject),
        RetiredId retired => Retired.GetValueOrDefault(retired.Id),
        _ => null,
    };

    private RegistryState With(RegistryRecord record) => record switch
    {
        StoredSchema schema => this with
        {
            Schemas = Schemas.Add(schema.Id, schema),
            Hashes = Hashes.Add(schema),
            Referrers = Referrers.Union(TargetsOf(schema)),
        },
        SubjectVersion version => this with { Versions = Versions.Add(version), Uses = Uses.Add(version) },
        SubjectConfig config => this with { Configs = Configs.Add(config.Subject, config) },
        RetiredId retired => this with { Retired = Retired.Add(retired.Id, retired) },
        _ => this with { Head = (Head)record },
    };

    private RegistryState Without(RegistryRecord record) => record switch
    {
        StoredSchema schema => this with
        {
            Schemas = Schemas.Remove(schema.Id),
            Hashes = Hashes.Remove(schema),
            Referrers = Referrers.Except(TargetsOf(schema)),
        },
        SubjectVersion version => this with { Versions = Versions.Remove(version), Uses = Uses.Remove(version) },
        SubjectConfig config => this with { Configs = Configs.Remove(config.Subject) },
        _ => this with { Retired = Retired.Remove(((RetiredId)record).Id) },
    };
}
