using Broker.SchemaRegistry.State;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rules;

/// <summary>The rules for soft and permanent deletes. They throw <see cref="RegistryException"/>.</summary>
internal static class Deletion
{
    public const int MaxRetiredIds = 10_000;

    public static int[] DeleteSubject(Draft draft, string subject, bool isPermanent)
    {
        RegistryState state = draft.State;
        if (state.CountVersions(subject) == 0)
            throw NoSubject(subject);
        RequireDeletable(draft, subject, isPermanent);
        if (isPermanent == (state.LatestOf(subject, Deleted.Exclude) is not null))
        {
            throw isPermanent
                ? new RegistryException(SubjectNotSoftDeleted, $"Subject '{subject}' must be soft-deleted first.")
                : new RegistryException(
                    SubjectSoftDeleted, $"Subject '{subject}' is soft-deleted. Set permanent=true to remove it.");
        }

        SubjectVersion[] versions = [.. state.VersionsOf(subject, isPermanent ? Deleted.Only : Deleted.Exclude)];
        Delete(draft, versions, isPermanent);
        ConfigRules.Store(draft, new(subject) { Mode = isPermanent ? null : state.OwnConfig(subject).Mode });
        return [.. versions.Select(each => each.Version)];
    }

    public static int DeleteVersion(Draft draft, string subject, int number, bool isPermanent)
    {
        RegistryState state = draft.State;
        bool skipsDeleted = number == RegistryService.Latest && !isPermanent;
        SubjectVersion version =
            Lookup.Version(state, subject, number, skipsDeleted ? Deleted.Exclude : Deleted.Include);
        RequireDeletable(draft, subject, isPermanent);
        if (isPermanent != version.IsDeleted)
        {
            string name = $"Version {version.Version} of subject '{subject}'";
            throw isPermanent
                ? new RegistryException(VersionNotSoftDeleted, $"{name} must be soft-deleted first.")
                : new RegistryException(VersionSoftDeleted, $"{name} is soft-deleted; permanent=true removes it.");
        }

        Delete(draft, [version], isPermanent);
        return version.Version;
    }

    /// <summary>A protection is reported first, so that a client does not soft-delete what it cannot remove.</summary>
    private static void RequireDeletable(Draft draft, string subject, bool isPermanent)
    {
        ConfigRules.RequireWritable(draft.State, subject);
        if (isPermanent)
            draft.RequireRemovable(subject);
    }

    private static void Delete(Draft draft, SubjectVersion[] versions, bool isPermanent)
    {
        foreach (SubjectVersion version in versions)
        {
            if (isPermanent)
                draft.Remove(version);
            else
                draft.Put(version with { IsDeleted = true });
        }

        // Afterwards, so that references among the deleted versions do not count.
        RegistryState state = draft.State;
        foreach (SubjectVersion version in versions)
        {
            int[] referrers = [.. state.ReferrersOf(version)
                .Where(id => state.UsesOf(id).Any(use => isPermanent || !use.IsDeleted)).Take(10)];
            if (referrers.Length > 0)
            {
                throw new RegistryException(ReferenceExists, $"Version {version.Version} of subject "
                    + $"'{version.Subject}' is referenced by schemas {string.Join(", ", referrers)}. "
                    + $"{(isPermanent ? "Permanently delete" : "Delete")} their versions first.");
            }
        }

        foreach (int id in versions.Select(each => each.Id).Distinct().Where(id => !state.UsesOf(id).Any()))
            Retire(draft, state.Schemas[id]);
    }

    private static void Retire(Draft draft, StoredSchema schema)
    {
        draft.Remove(schema);
        draft.Put(new RetiredId(schema.Id, schema.NormalizedHash));
        if (draft.State.Retired.Count <= MaxRetiredIds)
            return;

        RetiredId lowest = draft.State.Retired.Values.First();
        draft.Remove(lowest);
        draft.UpdateHead(draft.State.Head with { ForgottenId = Math.Max(lowest.Id, draft.State.Head.ForgottenId) });
    }
}
