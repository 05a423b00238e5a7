using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.SchemaRegistry.State;
using Broker.Server.Routing.Schemas;

namespace Broker.SchemaRegistry.Rules;

/// <summary>
/// Plans the subjects of restored topics. Each gets the current versions of its original, or those of the backup if the
/// original is deleted. The schema ids stay, because records and producers have them. One thread at a time.
/// </summary>
/// <param name="saved">The registry in the backup.</param>
/// <param name="allows">Whether the caller has a permission on a subject.</param>
internal sealed class SubjectCopies(RegistryState current, RegistryState saved, Func<AclOperation, string, bool> allows)
{
    private RegistryState _state = current;

    public List<Change> Changes { get; } = [];

    public List<string> Notes { get; } = [];

    public void Add(TopicCopy topic)
    {
        // A schema can refer only to an older one.
        foreach (string suffix in SuffixesOf(_state, topic.Source).Union(SuffixesOf(saved, topic.Source))
            .OrderBy(each => saved.LatestOf(topic.Source + each, Deleted.Exclude)?.Id).ToArray())
        {
            Copy(topic.Source + suffix, topic.Target + suffix);
        }

        NoteMissing(topic.Target, "key", topic.Settings.KeySchema);
        NoteMissing(topic.Target, "value", topic.Settings.ValueSchema);
    }

    public SubjectCopies ApplyTo(Draft draft)
    {
        Changes.ForEach(draft.Add);
        return this;
    }

    // "-key", "-value" or a record name. With a further hyphen, it is the subject of a topic with a longer name.
    private static IEnumerable<string> SuffixesOf(RegistryState state, string topic) =>
        state.Subjects(topic + "-", Deleted.Exclude).Select(subject => subject[topic.Length..])
            .Where(suffix => suffix.LastIndexOf('-') == 0);

    private static int[] IdsOf(RegistryState state, string subject) =>
        [.. state.VersionsOf(subject, Deleted.Exclude).Select(version => version.Id)];

    private void Copy(string source, string target)
    {
        bool isDeleted = _state.LatestOf(source, Deleted.Exclude) is null;
        RegistryState origin = isDeleted ? saved : _state;
        (int[] wanted, int[] existing) = (IdsOf(origin, source), IdsOf(_state, target));
        if (wanted.Except(existing).Any())
        {
            if (FindObstacle(source, target, wanted, existing) is { } obstacle)
            {
                Notes.Add($"Subject {target} does not get the original's schemas, because {obstacle}.");
                return;
            }

            foreach (SubjectVersion version in origin.VersionsOf(source, Deleted.Exclude).Skip(existing.Length))
                CopyVersion(version with { Subject = target }, origin.Schemas[version.Id]);
            Notes.Add($"Subject {target} gets the schemas of {source}{(isDeleted ? " from the backup" : "")}.");
            CopyConfig(origin.OwnConfig(source), target);
        }

        if (IdsOf(saved, source).Except(IdsOf(_state, target)).ToArray() is [_, ..] lost)
        {
            Notes.Add(
                $"Subject {target} lacks {CountText.Of(lost.Length, "schema")} deleted since the backup, such as id "
                + $"{lost[0]}. Restored records may need what is missing.");
        }
    }

    private string? FindObstacle(string source, string target, int[] wanted, int[] existing) =>
        !allows(AclOperation.Read, source) || !allows(AclOperation.Write, target)
            ? "that needs Write on it, and Read on the original"
        : !wanted.AsSpan().StartsWith(existing) ? "it has other schemas"
        : _state.EffectiveConfig(target).Mode is { } mode and not RegistryMode.ReadWrite
            ? $"it is in {mode.Name()} mode"
        : Encoding.UTF8.GetByteCount(target) > Lookup.MaxSubjectBytes ? "its name is too long"
        : _state.CountVersions(target) + wanted.Length > Registration.MaxVersionsPerSubject
            || _state.LatestOf(target, Deleted.Include)?.Version > int.MaxValue - wanted.Length
            ? "it has too many versions"
        : null;

    private void CopyVersion(SubjectVersion version, StoredSchema schema)
    {
        if (!TryProvide(schema))
            return;

        // A soft-deleted version returns under its number, unless that would change the order.
        int last = _state.LatestOf(version.Subject, Deleted.Include)?.Version ?? 0;
        bool keepsNumber = version.Version > last
            || (_state.FindVersion(version.Subject, version.Version)?.Id == version.Id
                && version.Version > (_state.LatestOf(version.Subject, Deleted.Exclude)?.Version ?? 0));
        Apply(new(keepsNumber ? version : version with { Version = last + 1 }));
    }

    /// <summary>False if a version that it refers to is gone, or if its id may belong to another schema.</summary>
    private bool TryProvide(StoredSchema schema)
    {
        if (_state.Schemas.TryGetValue(schema.Id, out StoredSchema? stored))
            return stored.NormalizedHash == schema.NormalizedHash;
        if (_state.Retired.GetValueOrDefault(schema.Id) is not { } retired || retired.Hash != schema.NormalizedHash
            || schema.References.Any(each => _state.FindVersion(each.Subject, each.Version)?.Id != each.Id))
        {
            return false;
        }

        Apply(new(retired, IsRemoval: true));
        Apply(new(schema));
        return true;
    }

    private void CopyConfig(SubjectConfig original, string target)
    {
        SubjectConfig own = _state.OwnConfig(target);
        if (!original.HasConfig || own.HasConfig)
            return;
        if (allows(AclOperation.AlterConfigs, target))
            Apply(new(original with { Subject = target, Mode = own.Mode }));
        else
            Notes.Add($"Subject {target} does not get the original's config, because that needs AlterConfigs on it.");
    }

    private void NoteMissing(string topic, string part, SchemaRule rule)
    {
        string? missing = rule.Strategy switch
        {
            _ when rule.Validation == SchemaValidation.None => null,
            SubjectNameStrategy.TopicName => IdsOf(_state, $"{topic}-{part}") is [] ? $"{topic}-{part}" : null,
            SubjectNameStrategy.TopicRecordName => SuffixesOf(_state, topic).Any() ? null : $"{topic}-RECORD",
            _ => saved.Subjects("", Deleted.Exclude).Except(_state.Subjects("", Deleted.Exclude))
                .FirstOrDefault(each => !each.Contains('-') && allows(AclOperation.Describe, each)),
        };
        if (missing is not null)
            Notes.Add($"{topic} refuses {part}s that need the subject {missing}, until you register it.");
    }

    private void Apply(Change change)
    {
        _state = _state.Apply(change);
        Changes.Add(change);
    }
}
