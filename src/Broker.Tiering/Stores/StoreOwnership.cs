using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Stores;

/// <summary>
/// Determines whether this broker may write to the prefix. The metadata leader extends a chain of claims: it commits a
/// random token, then creates the next claim object with it. Of two clusters, or two copies of one, only one can
/// create that object. A process writes only after a claim that lists it, so a copy must win such a race first. The
/// first claim is extended only once a majority of the brokers has read it.
/// </summary>
internal sealed partial class StoreOwnership(
    IObjectStore store,
    IMetadataLog log,
    MetadataWatch watch,
    BrokerId self,
    ProcessIncarnation process,
    TimeProvider time,
    Random random,
    ILogger logger)
{
    public static readonly TimeSpan RenewInterval = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan CheckInterval = RenewInterval / 2;
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ConfirmationRetry = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(5);

    // A confirmation expires long before the claim after it can be pruned.
    private static readonly TimeSpan ConfirmationLifetime = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan ClaimLifetime = TimeSpan.FromMinutes(30);

    private readonly Turns _refreshing = new(1);
    private readonly Pulse _changed = new();
    private volatile State _state = new(0, time.GetTimestamp(), null);
    private volatile BrokerId[] _missingWitnesses = [];
    private long? _renewedAt;
    private long _proposed;
    private bool _isFailing;

    /// <summary>Whether the broker has a <c>site.name</c>.</summary>
    public bool HasSites { private get; init; }

    /// <summary>Whether the store is known to honor conditional writes, or the operator does without them.</summary>
    public bool TrustsStore { private get; set; }

    /// <inheritdoc cref="ClaimWitnesses.FindMissingAsync"/>
    public required Func<StoreClaim, CancellationToken, Task<BrokerId[]>> FindMissingWitnesses { private get; init; }

    public bool IsOwner => _state.Generation > 0;

    /// <summary>Why this broker may not write, and the remedy. Null also while it briefly waits for a claim.</summary>
    public string? Problem => _state switch
    {
        { Generation: > 0 } => null,
        { Refusal: { } refusal } => refusal,
        var state when time.GetElapsedTime(state.Since) > CheckInterval => Unconfirmed,
        _ => null,
    };

    private string Unconfirmed => Leads && _missingWitnesses is [_, ..] missing
        ? $"brokers {string.Join(',', missing)} do not see what this broker wrote to {store.Url}. Start them with the "
            + "same remote.storage.url, and mount one shared directory on all"
        : $"the metadata leader has not claimed {store.Url} for this broker yet. Check that it can reach the store, "
            + "and that all brokers have the same remote.storage.url and any mount";

    private bool Leads => log.Leadership.Leader == self;

    /// <summary>The claim that applies to a prefix; null if it has none.</summary>
    public static async Task<StoreResult<StoreClaim?>> ReadAsync(IObjectStore store, CancellationToken cancellation)
    {
        StoreResult<List<ObjectInfo>> claims = await OwnerObjects.ListAsync(store, cancellation);
        return claims.IsOk
            ? await OwnerObjects.ReadLatestAsync(store, claims.Value, cancellation)
            : claims.Outcome.As<StoreClaim?>();
    }

    /// <summary>
    /// Like <see cref="ReadAsync"/>, for the successor of a lost cluster. Unreadable claims count as renewals of the
    /// last readable one, or of an unknown cluster's.
    /// </summary>
    /// <param name="lostUpTo">A later generation is not the lost cluster's, and must be read.</param>
    /// <exception cref="StoreException">The store failed.</exception>
    public static async Task<StoreClaim?> ReadAfterLossAsync(
        IObjectStore store, long lostUpTo, CancellationToken cancellation)
    {
        List<ObjectInfo> claims = (await OwnerObjects.ListAsync(store, cancellation)).OrThrow();
        if (claims is not [.., var latest] || OwnerObjects.GenerationOf(latest) > lostUpTo)
            return (await OwnerObjects.ReadLatestAsync(store, claims, cancellation)).OrThrow();

        StoreClaim known = new(0, default, 0, default);
        for (int count = claims.Count; count > 0 && known.Generation == 0; count--)
        {
            var read = await OwnerObjects.ReadLatestAsync(store.WithoutLongRetries, claims[..count], cancellation);
            known = read.IsUnreadable ? known : read.OrThrow()!;
        }

        return known with { Generation = OwnerObjects.GenerationOf(latest), Renewed = latest.Modified };
    }

    /// <summary>
    /// Gives a prefix to a cluster. No write of the previous owner succeeds from then on. May be repeated.
    /// </summary>
    public static async Task<StoreResult> TransferAsync(
        IObjectStore store, ClusterId newOwner, CancellationToken cancellation)
    {
        while (true)
        {
            StoreResult<List<ObjectInfo>> claims = await OwnerObjects.ListAsync(store, cancellation);
            if (!claims.IsOk)
                return claims.Outcome;

            long next = claims.Value is [.., var latest] ? OwnerObjects.GenerationOf(latest) + 1 : 1;
            StoreResult result = await OwnerObjects.CreateAsync(store, next, newOwner, 0, cancellation);
            if (result.Status != StoreStatus.AlreadyExists)
                return result;
        }
    }

    /// <summary>Lets the owner of a prefix read the objects that it lacks from another prefix.</summary>
    public static Task<StoreResult> SetOriginAsync(
        IObjectStore newStore, string sourceUrl, CancellationToken cancellation) =>
        newStore.CreateAsync(OwnerObjects.Origin, OwnerObjects.Encode(sourceUrl), cancellation);

    /// <summary>Succeeds if this broker may start a write. Waits briefly for the first claim after a start.</summary>
    public async Task<StoreResult> AdmitAsync(CancellationToken cancellation)
    {
        if (!IsOwner)
            await _changed.UntilAsync(() => IsOwner || Problem is not null, MetadataTimeout, time, cancellation);
        return IsOwner ? StoreResult.Ok : NotOwner();
    }

    /// <summary>Succeeds if this broker may delete data now, in the store or in reliance on it.</summary>
    public async Task<StoreResult> RequireAsync(CancellationToken cancellation) =>
        await AdmitAsync(cancellation) is { IsOk: false } refused ? refused : await VerifyAsync(cancellation);

    /// <summary>Asks the store, and succeeds if no other cluster had taken the prefix when this was called.</summary>
    public async Task<StoreResult> VerifyAsync(CancellationToken cancellation)
    {
        for (int left = 4; left > 0 && _state is { Generation: > 0 } state; left--)
        {
            // Without the claim itself, this is another prefix, such as the mount point of a lost directory.
            Task<StoreResult<ObjectInfo>> lookup = store.HeadAsync(OwnerObjects.KeyOf(state.Generation), cancellation);
            StoreResult<ObjectInfo> next =
                await store.HeadAsync(OwnerObjects.KeyOf(state.Generation + 1), cancellation);
            StoreResult<ObjectInfo> own = await lookup;
            if (next.Status is not (StoreStatus.Ok or StoreStatus.NotFound))
                return next.Outcome;
            if (own.Status is not (StoreStatus.Ok or StoreStatus.NotFound))
                return own.Outcome;
            if (own.IsOk && !next.IsOk && time.GetElapsedTime(state.Since) < ConfirmationLifetime)
                return StoreResult.Ok;

            using var turn = await _refreshing.EnterAsync(cancellation);
            if (ReferenceEquals(_state, state)
                && await RefreshAsync(cancellation) is { IsOk: false, Status: not StoreStatus.NotOwner } failed)
            {
                return failed.Outcome;
            }
        }

        return NotOwner();
    }

    /// <summary>Follows the claims, which also probes the store. On the metadata leader, renews them.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        TimeSpan retry = FirstRetry;
        while (true)
        {
            (bool, bool, long?) before = SituationAt(watch.Image);
            bool isSettled = await StepAsync(stop);
            bool hasChanged = await watch.UntilAsync(
                image => SituationAt(image) != before, isSettled ? CheckInterval : retry, stop);
            retry = isSettled || hasChanged ? FirstRetry : retry * 2 < LongestRetry ? retry * 2 : LongestRetry;

            // In a new cluster, the other brokers start at about the same time.
            if (_missingWitnesses.Length > 0 && Leads && Problem is null && retry > ConfirmationRetry)
                retry = ConfirmationRetry;
        }
    }

    private static bool ListsAllProcesses(ClusterImage image) => image.RemoteStorageClaim is { } claim
        && image.Brokers.Values.All(broker => claim.Processes.Contains(broker.Process));

    private (bool Leads, bool MustRenew, long? Sequence) SituationAt(ClusterImage image) =>
        (Leads, Leads && !ListsAllProcesses(image), image.RemoteStorageClaim?.Sequence);

    /// <summary>Returns true if nothing needs to be done soon.</summary>
    private async Task<bool> StepAsync(CancellationToken stop)
    {
        StoreResult<Survey> refreshed;
        using (await _refreshing.EnterAsync(stop))
            refreshed = await RefreshAsync(stop);

        // A store that fails from the start may get no other request, and would be missing from the log.
        bool wasFailing = _isFailing;
        _isFailing = refreshed.Status is StoreStatus.Unavailable or StoreStatus.TimedOut or StoreStatus.Denied;
        if (_isFailing && !wasFailing)
            LogFailing(logger, refreshed.Error);
        if (!refreshed.IsOk || !Leads)
            return refreshed.IsOk && IsOwner;

        Survey survey = refreshed.Value;
        bool isDue = _renewedAt is not { } at || time.GetElapsedTime(at) >= RenewInterval;
        _missingWitnesses = survey is { Standing: ClaimStanding.Held, IsProvisional: true }
            ? await FindMissingWitnesses(survey.Latest!, stop)
            : [];
        if (survey.Standing == ClaimStanding.Pending)
            await PublishAsync(survey, stop);
        else if (survey.IsConfirmed && !isDue && ListsAllProcesses(survey.Image))
            return IsOwner;
        else if (survey.Standing is ClaimStanding.Held or ClaimStanding.Claimable && _missingWitnesses.Length == 0)
            await ProposeAsync(survey, stop);
        return false;
    }

    private async Task ProposeAsync(Survey survey, CancellationToken stop)
    {
        var claim = new RemoteStorageClaimed(
            (survey.Image.RemoteStorageClaim?.Sequence ?? 0) + 1,
            (survey.Latest?.Generation ?? 0) + 1,
            _proposed = random.NextInt64(1, long.MaxValue),
            survey.Standing == ClaimStanding.Held ? survey.Latest!.Token : 0,
            [.. survey.Image.Brokers.Values.Select(broker => broker.Process)]);
        if ((await log.ProposeAsync(log.Leadership.Term, [claim], stop)).Status == ProposeStatus.Committed)
            _renewedAt = time.GetTimestamp();
    }

    private async Task PublishAsync(Survey survey, CancellationToken stop)
    {
        RemoteStorageClaimed claim = survey.Image.RemoteStorageClaim!;
        if (!(await OwnerObjects.CreateAsync(store, claim.Generation, survey.Image.ClusterId, claim.Token, stop)).IsOk)
            return;

        foreach (ObjectInfo old in survey.Claims
            .TakeWhile(each => survey.Latest!.Renewed - each.Modified > ClaimLifetime).Take(4))
        {
            await store.DeleteAsync(old.Key, stop);
        }
    }

    /// <summary>Compares the store with the metadata, and updates the state. One call at a time.</summary>
    private async Task<StoreResult<Survey>> RefreshAsync(CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        long? sequence = watch.Image.RemoteStorageClaim?.Sequence;
        StoreResult<List<ObjectInfo>> claims = await OwnerObjects.ListAsync(store, cancellation);
        if (!claims.IsOk)
            return claims.Outcome.As<Survey>();

        StoreResult<StoreClaim?> latest = await OwnerObjects.ReadLatestAsync(store, claims.Value, cancellation);
        if (latest.Status == StoreStatus.Invalid)
            Refuse($"{latest.Error}. If no other cluster uses the prefix, run {ClaimCommand(watch.Image)}");
        if (!latest.IsOk)
            return latest.Outcome.As<Survey>();

        var survey = new Survey(claims.Value, latest.Value, watch.Image, _proposed);
        if (survey.Standing is ClaimStanding.Foreign or ClaimStanding.Missing)
        {
            // The image may lag, or the chain may have grown since the listing.
            if (!await watch.BarrierAsync(MetadataTimeout, cancellation))
                return NotOwner().As<Survey>();
            survey = survey with { Image = watch.Image };
            if (survey.Standing is ClaimStanding.Foreign or ClaimStanding.Missing)
            {
                if (survey.Image.RemoteStorageClaim?.Sequence != sequence)
                    return NotOwner().As<Survey>();
                Refuse(Explain(survey));
                return StoreResult.Of(survey);
            }
        }

        bool mayWrite = survey.IsConfirmed
            ? IsOwner || survey.Image.RemoteStorageClaim!.Processes.Contains(process)
            : IsOwner && survey is { Standing: ClaimStanding.Pending, Latest.IsTransfer: false, IsProvisional: false };
        if (mayWrite && !TrustsStore && await TestStoreAsync(cancellation) is { IsOk: false } untrusted)
            return untrusted.As<Survey>();
        if (mayWrite && !IsOwner)
            LogOwner(logger, store.Url);
        if (mayWrite || _state is not { Generation: 0, Refusal: null })
            Enter(new State(mayWrite ? survey.Latest!.Generation : 0, began, null));
        return StoreResult.Of(survey);
    }

    private async Task<StoreResult> TestStoreAsync(CancellationToken cancellation)
    {
        StoreResult<bool> tested = await AccessTest.HasConditionalWritesAsync(store, $"broker-{self}", cancellation);
        TrustsStore = tested is { IsOk: true, Value: true };
        if (!tested.IsOk || TrustsStore)
            return tested.Outcome;

        Refuse($"{store.Url} {AccessTest.IgnoresConditions}, or accept the risk with "
            + "remote.storage.require.conditional.writes=false");
        return NotOwner();
    }

    private static string ClaimCommand(ClusterImage image) =>
        $"`broker remote-storage claim --cluster={image.ClusterId}`";

    private string Explain(Survey survey) => survey.Latest switch
    {
        null => $"{store.Url} lacks the objects that this cluster wrote. Check remote.storage.url and any mount. To "
            + $"start over without them, run {ClaimCommand(survey.Image)}",
        { Cluster: var owner } when owner == survey.Image.ClusterId =>
            $"{store.Url} belongs to another copy of this cluster, or the data directories are older than it. Use "
            + $"another remote.storage.url, or stop that copy and run {ClaimCommand(survey.Image)}",
        { Cluster: var owner } when HasSites =>
            $"{store.Url} belongs to cluster {owner}. If another site has taken over, this one retires; see "
            + "`broker site status`",
        { Cluster: var owner } => $"{store.Url} belongs to cluster {owner}. Use another remote.storage.url, or stop "
            + $"that cluster and run {ClaimCommand(survey.Image)}",
    };

    private void Refuse(string refusal)
    {
        if (_state.Refusal != refusal)
            LogRefused(logger, refusal);
        Enter(new State(0, time.GetTimestamp(), refusal));
    }

    private void Enter(State state)
    {
        _state = state;
        _changed.Fire();
    }

    private StoreResult NotOwner() => new(StoreStatus.NotOwner, _state.Refusal ?? Unconfirmed);

    [LoggerMessage(LogLevel.Information, "This cluster owns the remote storage at {Url}.")]
    private static partial void LogOwner(ILogger logger, string url);

    [LoggerMessage(LogLevel.Warning, "Nothing is uploaded or backed up: {Reason}.")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(LogLevel.Warning,
        "Remote storage is failing: {Error}. Test access with `broker config check --remote-storage`.")]
    private static partial void LogFailing(ILogger logger, string? error);

    /// <param name="Generation">Of the latest claim, if it lets this process write; otherwise zero.</param>
    /// <param name="Since">The timestamp of the confirmation, or of the start of the wait for one.</param>
    private sealed record State(long Generation, long Since, string? Refusal);

    private sealed record Survey(List<ObjectInfo> Claims, StoreClaim? Latest, ClusterImage Image, long Proposed)
    {
        public ClaimStanding Standing => ClaimRules.Compare(Latest, Image, Proposed);

        public bool IsProvisional => ClaimRules.IsProvisional(Image);

        public bool IsConfirmed => Standing == ClaimStanding.Held && !IsProvisional;
    }
}
