using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;

namespace Broker.Tiering.Backups;

/// <summary>The cluster as a round sees it.</summary>
internal interface IBackupCluster
{
    /// <summary>An image with every change that was committed before the call.</summary>
    Task<ClusterImage> ReadImageAsync(CancellationToken cancellation);

    /// <summary>A broker that is unreachable gives a response with an error.</summary>
    Task<BackupResponse> CallAsync(BrokerId broker, BackupRequest request, CancellationToken cancellation);
}

// No transaction commits between Pause and Resume, and all earlier commits have their markers. So in the cuts, every
// transaction is either committed everywhere or nowhere, and a restore aborts what is open. The pause only makes this
// likely: ConsistentCut proves it afterwards, so an expired pause or a failover costs an attempt but never consistency.

/// <summary>One attempt of the metadata leader at a backup point.</summary>
internal sealed class BackupRound(
    IBackupCluster cluster, BackupRequest request, BackupPoint? previous, TimeProvider time)
{
    /// <summary>Bounds how long logs stay pinned. The next attempt continues the uploads.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan TransferTime = TimeSpan.FromMilliseconds(250);

    // The brokers that have completed every step so far.
    private BrokerId[] _brokers = [];
    private string? _firstError;

    // Leaders are missing, and the point is written even if it is not provably consistent.
    private bool _needsNoProof;

    /// <summary>Whether partitions without a leader may lead to a <see cref="BackupPoint.IsUnproven"/> point.</summary>
    public bool MayBeUnproven { get; init; }

    /// <summary>Why a broker took no part in the cut, if one was called and failed.</summary>
    public string? Absence { get; private set; }

    /// <summary>Returns a point whose objects are all uploaded.</summary>
    /// <exception cref="BackupException">The attempt failed.</exception>
    public async Task<BackupPoint> RunAsync(CancellationToken cancellation)
    {
        ClusterImage image = await cluster.ReadImageAsync(cancellation);
        BrokerId[] invited = _brokers = [.. image.Brokers.Keys.Where(image.IsAlive)];
        try
        {
            await BeginAsync(image, cancellation);
            DateTimeOffset cutAt = time.GetUtcNow();
            ConsistentCut cut = await CutAsync(image, cancellation);
            image = RequireNoOpenedTopic(image, await cluster.ReadImageAsync(cancellation));
            BackupException? objection = null;
            ImmutableSortedDictionary<PartitionId, BrokerId> sources = _needsNoProof
                ? cut.Assess(image, mayCarry: true, out objection)
                : cut.Validate(image, request.MayCarry);
            PartitionId[] carried = [.. ConsistentCut.PartitionsOf(image)
                .Where(each => each.Topic.Name != InternalTopics.TransactionState && !sources.ContainsKey(each.Id))
                .Select(each => each.Id)];
            bool isProven = CanCarry(image, carried, cut.Paused) && objection is null;
            Absence = _firstError;
            BackupPoint point = await UploadAsync(image, sources, carried, cutAt, cancellation);
            return point with
            {
                IsUnproven = !isProven,
                LastComplete = isProven && point.Carried.IsEmpty ? null
                    : previous is { IsComplete: true } ? previous.Number
                    : previous?.LastComplete,
                Coordinators = cut.Paused.GroupBy(each => each.Id)
                    .ToImmutableSortedDictionary(each => each.Key, each => each.Min(report => report.End)),
            };
        }
        catch (BackupException failure) when (_firstError is not null)
        {
            throw new BackupException(_firstError, failure);
        }
        finally
        {
            _brokers = invited;
            await CallAllAsync(request with { Step = BackupStep.End }, cancellation);
        }
    }

    // The point would show such a topic as complete, without the records that it got after the cut.
    private static ClusterImage RequireNoOpenedTopic(ClusterImage before, ClusterImage after) =>
        before.TopicRestores.Keys.Concat(before.TopicCopies.Keys.Where(id => before.RunningCopyOf(id) is not null))
            .Any(id => after.FindTopic(id) is not null && !after.TopicRestores.ContainsKey(id)
                && after.RunningCopyOf(id) is null)
            ? throw new BackupException("A topic's restore or copy ended during the cut.")
            : after;

    // An attempt that cannot succeed must not pause transactions.
    private async Task BeginAsync(ClusterImage image, CancellationToken cancellation)
    {
        List<ReplicaReport> leaders = await ReportsAsync(BackupStep.Begin, cancellation);
        if (FindLeaderless().Length > 0)
        {
            // The brokers now begin no transfer to a preferred leader, but one may have been in flight.
            await Task.Delay(TransferTime, time, cancellation);
            leaders = await ReportsAsync(BackupStep.Begin, cancellation);
        }

        PartitionId[] leaderless = FindLeaderless();
        if (leaderless.Length > 0 && !request.MayCarry)
            throw ConsistentCut.NoLeader(leaderless.Length);
        _needsNoProof = MayBeUnproven && leaderless.Length > 0;
        if (!_needsNoProof)
            CarriedCuts.Validate(image, leaderless, leaders, previous);

        PartitionId[] FindLeaderless() =>
            [.. ConsistentCut.PartitionsOf(image).Select(each => each.Id).Except(leaders.Select(each => each.Id))];
    }

    private bool CanCarry(ClusterImage image, PartitionId[] carried, IEnumerable<ReplicaReport> coordinators)
    {
        try
        {
            CarriedCuts.Validate(image, carried, coordinators, previous);
            return true;
        }
        catch (BackupException) when (_needsNoProof)
        {
            return false;
        }
    }

    private async Task<ConsistentCut> CutAsync(ClusterImage image, CancellationToken cancellation)
    {
        List<ReplicaReport> paused =
            await ReportsAsync(_needsNoProof ? BackupStep.TryPause : BackupStep.Pause, cancellation);
        int coordinators = image.FindTopic(InternalTopics.TransactionState)?.Partitions.Count ?? 0;
        if (paused.Count < coordinators && !_needsNoProof)
            throw ConsistentCut.NoLeader(coordinators - paused.Count);

        List<ReplicaReport> cuts = await ReportsAsync(BackupStep.Cut, cancellation, CutStage.Offsets);
        cuts.AddRange(await ReportsAsync(BackupStep.Cut, cancellation, CutStage.Queues));
        cuts.AddRange(await ReportsAsync(BackupStep.Cut, cancellation, CutStage.Records));
        List<ReplicaReport> resumed = await ReportsAsync(BackupStep.Resume, cancellation);
        cuts.AddRange(await ReportsAsync(BackupStep.Cut, cancellation, CutStage.Schemas));
        return new ConsistentCut(paused, cuts, resumed, await ReportsAsync(BackupStep.Terms, cancellation));
    }

    private async Task<BackupPoint> UploadAsync(
        ClusterImage image,
        ImmutableSortedDictionary<PartitionId, BrokerId> sources,
        PartitionId[] carried,
        DateTimeOffset cutAt,
        CancellationToken cancellation)
    {
        var partitions = ImmutableSortedDictionary.CreateBuilder<PartitionId, PartitionBackup>();
        partitions.AddRange(previous?.Partitions.IntersectBy(carried, each => each.Key) ?? []);
        long begun = time.GetTimestamp();
        (_brokers, _firstError) = ([.. sources.Values.Distinct().Order()], null);
        while (_brokers.Length > 0)
        {
            if (_firstError is not null || time.GetElapsedTime(begun) > UploadTimeout)
                throw new BackupException("The upload is still catching up. Check the disks and the network.");

            var responses = await CallAllAsync(request with { Step = BackupStep.Upload }, cancellation);
            _brokers = [.. responses.Where(each => each.Response.IsPending).Select(each => each.Broker)];
            foreach ((BrokerId broker, BackupResponse response) in responses)
            {
                foreach (PartitionBackup backup in response.Uploaded.Concat(response.Unchanged.Select(Unchanged)))
                {
                    if (sources.TryGetValue(backup.Id, out BrokerId source) && source == broker)
                        partitions[backup.Id] = backup;
                }
            }
        }

        // A topic that was deleted during the upload is left out.
        foreach (TopicId topic in sources.Keys.Except(partitions.Keys).Select(id => id.Topic).Distinct().ToArray())
        {
            if ((await cluster.ReadImageAsync(cancellation)).FindTopic(topic) is not null)
                throw new BackupException("A log changed before it was uploaded. Check for full or corrupt disks.");
            image = image.Apply([new TopicDeleted(topic)], image.Index + 1);
            partitions.RemoveRange([.. partitions.Keys.Where(id => id.Topic == topic)]);
        }

        // The cuts used each broker's metadata, which can be older than the image. A restored cluster would delete the
        // omitted records, although this one keeps them.
        foreach (PartitionBackup backup in partitions.Values)
        {
            if (backup.OmitsTiered && image.FindTopic(backup.Id.Topic) is { Settings.IsTiered: false } untiered)
                throw new BackupException($"Tiered storage was turned off for '{untiered.Name}' during the cut.");
        }

        var times = carried.Where(id => image.FindTopic(id.Topic) is not null)
            .ToImmutableSortedDictionary(
                id => id, id => previous?.Carried.GetValueOrDefault(id, previous.Time) ?? DateTimeOffset.UnixEpoch);
        return new(request.Number, cutAt, image.ClusterId, ImageCodec.Encode(image), partitions.ToImmutable())
        {
            Carried = times,
        };
    }

    private PartitionBackup Unchanged(PartitionId id) => previous?.Partitions.GetValueOrDefault(id)
        ?? throw new BackupException($"The brokers disagree about backup point {request.Previous}.");

    private async Task<List<ReplicaReport>> ReportsAsync(
        BackupStep step, CancellationToken cancellation, CutStage stage = default) =>
        [.. (await CallAllAsync(request with { Step = step, Stage = stage }, cancellation))
            .SelectMany(each => each.Response.Reports)];

    // A broker that fails a step takes no further part: it might still execute that step, out of order.
    private async Task<List<(BrokerId Broker, BackupResponse Response)>> CallAllAsync(
        BackupRequest step, CancellationToken cancellation)
    {
        Task<BackupResponse>[] calls = [.. _brokers.Select(broker => cluster.CallAsync(broker, step, cancellation))];
        await Waiting.AllAsync(calls);
        List<(BrokerId Broker, BackupResponse Response)> responses = [];
        foreach ((BrokerId broker, Task<BackupResponse> call) in _brokers.Zip(calls))
        {
            BackupResponse response = await call;
            if (response.Error.Length == 0)
                responses.Add((broker, response));
            else
                _firstError ??= $"Broker {broker}: {response.Error}";
        }

        _brokers = [.. responses.Select(each => each.Broker)];
        return responses;
    }
}
