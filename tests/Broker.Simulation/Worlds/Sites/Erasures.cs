using Broker.Model;
using Broker.Protocol.Records;
using Broker.Storage;
using Broker.Storage.Inspection;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>
/// Reads each retired disk just before it is erased. The active site must have all its records, acknowledged or not,
/// unless the operator has rescued them and accepted the loss.
/// </summary>
internal sealed class Erasures(SiteWorld world)
{
    private const string Marker = $"{SiteMachine.Root}/site/erasing";

    private readonly List<Erasure> _unchecked = [];

    /// <summary>The host on which <c>broker site rejoin --accept-data-loss</c> runs.</summary>
    public SiteMachine? Consented { get; set; }

    public void BeforeChange(SiteMachine host, string path)
    {
        if (!path.StartsWith(Marker, StringComparison.Ordinal) || host.Disk.FileExists(Marker)
            || !host.Disk.FileExists($"{SiteMachine.Root}/meta.json"))
        {
            return;
        }

        // A cluster that has never served has only the records of a point, which a failover may have passed over.
        IFileSystem disk = host.Disk.Present();
        ClusterId cluster = DataDirectory.PeekCluster(disk, SiteMachine.Root, host.Id);
        if (world.History.Records.Exists(each => each.Record.Cluster == cluster && !each.Record.CanBeUndone))
            _unchecked.Add(new(host.Name, [.. KeysOn(disk)], world.History.Latest!.Number, Consented == host));
    }

    /// <param name="readable">The keys at the active site.</param>
    public void Check(HashSet<string> readable)
    {
        foreach (Erasure erasure in _unchecked)
        {
            // A later failover may lose records that were in the backup.
            if (world.History.Records.Exists(each => each.Record.Number > erasure.Record && each.Record is
                { Phase: SitePhase.Promoting, Takeover: not { IsPlanned: true, AcceptsLoss: false } }))
            {
                continue;
            }

            if (!erasure.IsConsented)
                world.Covered.Add(SiteCase.ErasedAfterComparison);
            if (erasure.Keys.FirstOrDefault(key =>
                !readable.Contains(key) && !(erasure.IsConsented && world.Ledger.Rescued.Contains(key))) is { } lost)
            {
                world.Findings.Add(erasure.IsConsented
                    ? $"NotRescued: {erasure.Host} had record {lost}, which the active site lacks"
                    : $"Erased: {erasure.Host} has erased record {lost}, which the active site lacks");
            }
        }

        _unchecked.Clear();
    }

    private static IEnumerable<string> KeysOn(IFileSystem disk)
    {
        foreach (ReplicaDirectory replica in ReplicaDirectory.Find(disk, SiteMachine.Root))
        {
            using var walk = new LogWalk(disk, replica);
            while (walk.TryStep())
            {
                if (walk.Entry.Kind != EntryKind.Data
                    || RecordBatchHeader.Read(walk.Entry.Payload.Span).Attributes.IsControl)
                {
                    continue;
                }

                foreach (string key in SiteClients.KeysOf(walk.Entry.Payload).Where(SiteClients.IsOwn))
                    yield return key;
            }
        }
    }

    /// <param name="Record">The newest number of the site log at that time.</param>
    private sealed record Erasure(string Host, string[] Keys, long Record, bool IsConsented);
}
