using Broker.Client.SchemaRegistry;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>Applies a plan in IMPORT mode. A change that the target refuses does not stop the others.</summary>
internal sealed class ImportWriter(ISchemaRegistryClient target, CancellationToken token)
{
    public const string EndImport = "`broker schema configure --mode readwrite`";
    public const string Placeholder = "__import_reserved_ids";

    private readonly List<string> _failures = [];
    private string _step = "setting the IMPORT mode";

    /// <summary>The id after which the target now continues, if ids were reserved.</summary>
    public int? ReservedId { get; private set; }

    /// <summary>Returns the refused changes, and removes them from the plan.</summary>
    /// <param name="mode">The mode to restore.</param>
    /// <exception cref="IOException">The target is unavailable, or refuses the mode.</exception>
    public async Task<List<string>> ApplyAsync(ImportPlan plan, RegistryMode? mode)
    {
        bool mayBeImporting = true;
        try
        {
            await target.SetModeAsync(null, RegistryMode.Import, force: true, token);
            await EachAsync(plan.Additions, each => $"importing {each}", each => target.ImportAsync(each.Entry, token));
            if (plan.IdToReserve is { } id)
                await EachAsync([id], _ => "reserving the ids that were left out", ReserveAsync);
            await EachAsync(
                plan.Deletions, each => $"soft-deleting {each}",
                each => target.DeleteVersionAsync(each.Entry.Subject, each.Entry.Version, token: token));
            await EachAsync(
                plan.Levels, each => $"setting the compatibility of {ImportPlan.NameOf(each.Subject)}",
                each => target.SetCompatibilityAsync(each.Subject, each.Level, token));
            await EachAsync(
                plan.Settings, each => $"setting {each.Name} of {ImportPlan.NameOf(each.Subject)}",
                each => target.SetConfigAsync(each.Subject, each.Name, each.Value, token));
            return _failures;
        }
        catch (SchemaRegistryException e)
        {
            // The only refusal that gets here is that of the mode.
            mayBeImporting = e.IsTransient;
            throw new IOException($"{_step} failed: {e.Message.TrimEnd('.')}. Run the import again to continue.", e);
        }
        finally
        {
            if (mayBeImporting && mode != RegistryMode.Import)
                await RestoreAsync(mode);
        }
    }

    private async Task EachAsync<T>(List<T> changes, Func<T, string> describe, Func<T, Task> apply)
    {
        HashSet<T> refused = [];
        foreach (T change in changes)
        {
            _step = describe(change);
            try
            {
                await apply(change);
            }
            catch (SchemaRegistryException e) when (!e.IsTransient)
            {
                refused.Add(change);
                _failures.Add($"{_step} failed: {e.Detail ?? e.Message}");
            }
        }

        changes.RemoveAll(refused.Contains);
    }

    // The REST API cannot set the next id, but a registry continues after an imported one, even if that is deleted.
    private async Task ReserveAsync(int id)
    {
        IReadOnlyList<string> subjects = await target.ListSubjectsAsync(Placeholder, includeDeleted: true, token);
        if (subjects.Contains(Placeholder))
            await DeletePlaceholderAsync();
        await target.ImportAsync(new(Placeholder, 1, id, new(SchemaType.Avro, "\"null\"")), token);
        ReservedId = id;
        await DeletePlaceholderAsync();
    }

    private async Task DeletePlaceholderAsync()
    {
        if (await StoredVersion.ListLiveAsync(target, Placeholder, token) is [_, ..])
            await target.DeleteSubjectAsync(Placeholder, token: token);
        await target.DeleteSubjectAsync(Placeholder, permanent: true, token);
    }

    // Not cancellable: it must also run after Ctrl-C.
    private async Task RestoreAsync(RegistryMode? mode)
    {
        try
        {
            await target.SetModeAsync(null, mode ?? RegistryMode.ReadWrite, token: CancellationToken.None);
        }
        catch (SchemaRegistryException e)
        {
            throw new IOException(
                $"after {_step}, the target may still be in IMPORT mode: {e.Message.TrimEnd('.')}. "
                + $"Run {EndImport}, then the import again.", e);
        }
    }
}
