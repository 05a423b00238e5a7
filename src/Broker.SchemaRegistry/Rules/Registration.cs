using Broker.SchemaRegistry.State;
using static Broker.SchemaRegistry.RegistryException;

namespace Broker.SchemaRegistry.Rules;

/// <summary>The rules for adding a version. They throw <see cref="RegistryException"/>.</summary>
internal static class Registration
{
    /// <summary>Bounds a transitive check, and the batch that deletes a subject.</summary>
    public const int MaxVersionsPerSubject = 10_000;

    /// <summary>New ids follow imported ones up to here. A higher import must not use up the ids for good.</summary>
    public const int MaxFollowedId = 2_000_000_000;

    /// <summary>The version that makes the request a repetition, or null.</summary>
    public static SubjectVersion? FindExisting(RegistryState state, Candidate candidate, CancellationToken token)
    {
        (int? id, int? version) = (candidate.Request.Id, candidate.Request.Version);
        if (id is null || version is null)
        {
            return candidate.FindRepeated(state, token) is { } found
                && found.Id == (id ?? found.Id) && found.Version == (version ?? found.Version)
                    ? found
                    : null;
        }

        return state.FindVersion(candidate.Subject, version.Value) is { } same && same.Id == id
            && state.Schemas[same.Id].NormalizedHash == candidate.Schema.NormalizedHash
                ? same
                : null;
    }

    public static (SubjectVersion Version, StoredSchema Schema) Register(
        Draft draft, Candidate candidate, SchemaParser parser, CancellationToken token)
    {
        (RegistryState state, string subject) = (draft.State, candidate.Subject);
        if (FindExisting(state, candidate, token) is { } existing)
            return (existing, state.Schemas[existing.Id]);

        bool isImport = ConfigRules.RequireWritable(state, subject) == RegistryMode.Import;
        if (isImport != candidate.Request.Id.HasValue)
        {
            throw new RegistryException(NotPermitted, isImport
                ? $"Subject '{subject}' is in IMPORT mode. Send an id, or set the mode to READWRITE."
                : $"Subject '{subject}' is not in IMPORT mode, so the request must not have an id.");
        }

        foreach ((string name, string target, int number, int id) in candidate.Schema.References)
        {
            if (state.FindVersion(target, number) is not { } found || found.Id != id || (found.IsDeleted && !isImport))
                throw Candidate.MissingReference(name, target, number);
        }

        int version = ChooseVersion(state, candidate, isImport);
        if (!isImport && candidate.FindConflicts(state, parser, only: null, token) is [_, ..] conflicts)
        {
            string level = state.EffectiveConfig(subject).Compatibility!.Value.Name();
            throw new RegistryException(
                Incompatible,
                $"Schema being registered is incompatible with an earlier schema for subject \"{subject}\" "
                + $"(compatibility {level}). {string.Join(" ", conflicts.Take(10))}")
            {
                Conflicts = conflicts,
            };
        }

        StoredSchema schema = isImport ? Import(draft, candidate) : Store(draft, candidate);
        var added = new SubjectVersion(subject, version, schema.Id, IsDeleted: false);
        draft.Put(added);
        return (added, schema);
    }

    private static int ChooseVersion(RegistryState state, Candidate candidate, bool isImport)
    {
        string subject = candidate.Subject;
        long next = (state.LatestOf(subject, Deleted.Include)?.Version ?? 0) + 1L;
        long version = candidate.Request.Version ?? next;
        if (version > int.MaxValue)
        {
            throw new RegistryException(NotPermitted, $"Subject '{subject}' has version {int.MaxValue}, the highest "
                + "possible. Permanently delete that version, or use another subject.");
        }

        if (state.CountVersions(subject) >= MaxVersionsPerSubject)
        {
            throw new RegistryException(NotPermitted, $"Subject '{subject}' can have no more versions; the limit is "
                + $"{MaxVersionsPerSubject}. Permanently delete some, or use another subject.");
        }

        if (!isImport && version != next)
            throw new RegistryException(InvalidVersion, $"The next version of '{subject}' is {next}, not {version}.");
        return state.FindVersion(subject, (int)version) is { } taken
            ? throw new RegistryException(
                NotPermitted, $"Version {version} of subject '{subject}' already has schema {taken.Id}.")
            : (int)version;
    }

    private static StoredSchema Store(Draft draft, Candidate candidate)
    {
        StoredSchema wanted = candidate.Schema;
        return draft.State.Equivalents(wanted)
                .FirstOrDefault(each => each.Hash == wanted.Hash && each.Metadata == wanted.Metadata)
            ?? Add(draft, candidate, NextId(draft.State), isFollowed: true);
    }

    private static int NextId(RegistryState state)
    {
        for (long id = Math.Max(state.Head.LastId, state.Head.ForgottenId) + 1L; id <= int.MaxValue; id++)
        {
            if (!state.Schemas.ContainsKey((int)id) && !state.Retired.ContainsKey((int)id))
                return (int)id;
        }

        throw new RegistryException(NotPermitted, $"All schema ids up to {int.MaxValue} are used or skipped.");
    }

    // Another registry's text may be normalized or not, so equivalent schemas count as the same.
    private static StoredSchema Import(Draft draft, Candidate candidate)
    {
        (RegistryState state, int id) = (draft.State, candidate.Request.Id!.Value);
        if (state.Schemas.TryGetValue(id, out StoredSchema? stored))
        {
            return stored.NormalizedHash == candidate.Schema.NormalizedHash
                ? stored
                : throw new RegistryException(NotPermitted, $"Id {id} already belongs to another schema.");
        }

        RetiredId? retired = state.Retired.GetValueOrDefault(id);
        if (retired is null ? id <= state.Head.ForgottenId : retired.Hash != candidate.Schema.NormalizedHash)
        {
            throw new RegistryException(NotPermitted, $"Id {id} may have belonged to another schema, which was "
                + "permanently deleted. Ids are never reused; import into a new cluster.");
        }

        if (retired is not null)
            draft.Remove(retired);
        return Add(draft, candidate, id, isFollowed: id <= MaxFollowedId);
    }

    private static StoredSchema Add(Draft draft, Candidate candidate, int id, bool isFollowed)
    {
        StoredSchema schema = candidate.ToStored(id);
        if (isFollowed)
            draft.UpdateHead(draft.State.Head with { LastId = Math.Max(id, draft.State.Head.LastId) });
        draft.Put(schema);
        return schema;
    }
}
