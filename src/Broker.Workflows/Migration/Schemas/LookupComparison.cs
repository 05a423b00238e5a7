using Broker.Client.SchemaRegistry;
using Broker.Model;

namespace Broker.Workflows.Migration.Schemas;

/// <summary>Looks up versions by their text in two registries, as a producer does that may not register.</summary>
internal sealed class LookupComparison(ISchemaRegistryClient source, ISchemaRegistryClient target)
{
    /// <summary>A copy of a registry may serve only GET requests, and the client would retry each lookup.</summary>
    private static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(10);

    private volatile bool _isSourceDown;
    private string? _firstFailure;
    private int _failures;

    public int Count { get; private set; }

    public List<string> Differences { get; } = [];

    public IEnumerable<string> Warnings => _failures == 0
        ? []
        : [$"{CountText.Of(_failures, "version was", "versions were")} looked up only in the target, because the "
            + $"source failed: {_firstFailure}"];

    public async Task RunAsync(IReadOnlyList<StoredVersion> versions, CancellationToken token)
    {
        Count = versions.Count;
        foreach (StoredVersion[] some in versions.Chunk(RegistrySnapshot.ParallelRequests))
            Differences.AddRange((await Task.WhenAll(some.Select(each => CompareAsync(each, token)))).OfType<string>());
    }

    private static string Describe(RegisteredSchema found) => $"version {found.Version} with id {found.Id}";

    private async Task<string?> CompareAsync(StoredVersion version, CancellationToken token)
    {
        RegisteredSchema? expected = await FindInSourceAsync(version.Entry, token), found;
        try
        {
            found = await target.FindAsync(version.Entry.Subject, version.Entry.Schema, token: token);
        }
        catch (SchemaRegistryException e) when (!e.IsTransient)
        {
            return $"{version}: the target refuses its lookup: {e.Detail ?? e.Message}";
        }

        return found is null ? $"{version}: its text finds nothing in the target"
            : expected is null || (expected.Id, expected.Version) == (found.Id, found.Version) ? null
            : $"{version}: its text finds {Describe(expected)} in the source, but {Describe(found)} in the target";
    }

    private async Task<RegisteredSchema?> FindInSourceAsync(RegisteredSchema entry, CancellationToken token)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(token);
        timeout.CancelAfter(SourceTimeout);
        try
        {
            if (!_isSourceDown)
                return await source.FindAsync(entry.Subject, entry.Schema, token: timeout.Token);
        }
        catch (SchemaRegistryException e)
        {
            _firstFailure ??= e.Message;
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            _firstFailure ??= $"no lookup succeeded within {SourceTimeout.TotalSeconds} seconds";
            _isSourceDown = true;
        }

        Interlocked.Increment(ref _failures);
        return null;
    }
}
