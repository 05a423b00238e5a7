using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Recovery;

// The steps of 'broker recover' (docs/design/disaster-recovery.md). The survivors store all state, so a repeated
// command continues.
//   plan      read every broker's inventory, account for the others, and compute the plan; nothing changes
//   freeze    each survivor stops serving; if the frozen inventories give another plan, all resume
//   confirm   each survivor carries out the recovery together with the others
//   wait      until the recovered cluster serves

/// <summary>Recovers from the permanent loss of a majority, from one survivor's host. Not thread-safe.</summary>
/// <param name="options">That survivor's configuration.</param>
internal sealed class ClusterRecovery(BrokerOptions options, BrokerEnvironment environment) : IDisposable
{
    internal const string NoMetadata =
        "No survivor has a readable metadata log or metadata.copy. Start every broker that still has its data, or "
        + "restore a backup with 'broker restore'.";

    /// <summary>Differs from the hash of every plan.</summary>
    private const string NoPlan = "none";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long elections may take, and connections to lost hosts may last.</summary>
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a survivor may be silent while it restarts.</summary>
    private static readonly TimeSpan RestartTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan OptionalBackupTimeout = TimeSpan.FromSeconds(20);

    private readonly TimeProvider _time = environment.Time;
    private readonly List<string> _notes = [];
    private SurvivorClient? _client;
    private BrokerRoll _roll = new();
    private string? _reported;

    /// <summary>Null recovers without the backup.</summary>
    public IRecoveryBackup? Backup { get; init; }

    /// <summary>Gets what the recovery waits for, whenever that changes.</summary>
    public Action<string> Progress { get; init; } = _ => { };

    /// <summary>Whether this configuration's broker is stopped, so that the recovery waits for its start.</summary>
    public bool IsStopped => _client?.Stopped is not null;

    /// <summary>Whether the confirmation has pinned the plan's backup point.</summary>
    public bool HasPinned { get; private set; }

    /// <summary>What has happened since the plan, such as what the downloads from the backup lack.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>Changes nothing.</summary>
    /// <exception cref="ArgumentException">The roll names this broker as lost, or an unknown one.</exception>
    /// <exception cref="IOException">There is no data to recover from, or the backup is needed and fails.</exception>
    /// <exception cref="RefusedByClusterException">A broker is unaccounted for, or no recovery is needed.</exception>
    public async Task<RecoveryProposal> PlanAsync(BrokerRoll roll, CancellationToken cancellation)
    {
        if (roll.IsLost(options.Id))
        {
            throw new ArgumentException(
                $"This is the configuration of broker {options.Id}, which is named as lost. Run the command on a "
                + "survivor's host, with that survivor's configuration.");
        }

        _roll = roll;
        (BrokerSurvey survey, RecoveryRequest? applied) = await FindNeedAsync(cancellation);
        if (applied is not null)
            return new RecoveryProposal(applied);

        if (_client!.Stopped is { } directory && new ClusterFence(environment.Files, directory, _ => { }) is var fence
            && fence.FencedBy is { } successor && successor != survey.Request.Cluster)
        {
            throw fence.Refusal(successor);
        }

        RecoveryProposal plan = RecoveryProposal.Make(survey, null, options);

        // The logs are read after the point, which would otherwise seem newer than a log that is still written.
        return await FindPointAsync(plan, cancellation) is { } point ? await ReplanAsync(point, cancellation) : plan;
    }

    /// <summary>Returns once the recovered cluster serves or, if <see cref="IsStopped"/>, awaits that start.</summary>
    /// <exception cref="RefusedByClusterException">The plan has changed, or a survivor has stopped.</exception>
    public async Task ConfirmAsync(RecoveryProposal plan, CancellationToken cancellation)
    {
        RecoveryRequest request = plan.Request;
        if (plan.Metadata is not null)
        {
            await PinAsync(plan, cancellation);
            plan = await FreezeAsync(plan, cancellation);
            await SendToAllAsync(request, broker => ConfirmationFor(broker, plan), IsConfirmed, cancellation);
        }

        if (!IsStopped)
            await SendToAllAsync(request, _ => new(RecoveryStep.ReadState), IsServing, cancellation);

        bool IsConfirmed(SurvivorReport report) => report.State.HasReached(RecoveryStage.Confirmed, request);

        bool IsServing(SurvivorReport report)
        {
            if (!IsConfirmed(report))
                throw Superseded(report.Broker);
            _notes.AddRange(report.Notes.Except(_notes).ToArray());
            return report is { State.Stage: RecoveryStage.Completed, Obstacle: null };
        }
    }

    /// <summary>
    /// Freezes this configuration's stopped broker ahead of a plan. Snapshots from different times must not elect
    /// leaders, because a majority of the older ones would overwrite what the newest has committed.
    /// </summary>
    /// <exception cref="RefusedByClusterException">The broker is running.</exception>
    public async Task FreezeStoppedAsync(CancellationToken cancellation)
    {
        _client ??= await SurvivorClient.OpenAsync(options, environment, cancellation);
        DataDirectory directory = _client.Stopped ?? throw new RefusedByClusterException(
            $"Broker {options.Id} is running. Stop it, and repeat the command.");
        var files = new SurvivorFiles(environment.Files, directory, options.Id);

        // In the other stages, the broker waits for a recovery already. The plan's order replaces this one.
        if (files.Read().Stage is RecoveryStage.None or RecoveryStage.Completed)
        {
            RecoveryRequest alone = new(ClusterLineage.Successor(directory.Cluster, [options.Id]), [options.Id]);
            files.Execute(new(RecoveryStep.Freeze, alone, NoPlan));
        }
    }

    /// <summary>Makes the frozen survivors serve their old cluster again, and returns them.</summary>
    /// <exception cref="RefusedByClusterException">A survivor has been confirmed.</exception>
    public async Task<BrokerId[]> CancelAsync(CancellationToken cancellation)
    {
        BrokerSurvey survey = await SurveyAsync(_ => null, cancellation);
        if (survey.AnyIs(RecoveryStage.Confirmed) || survey.AnyIs(RecoveryStage.Applying))
        {
            throw new RefusedByClusterException(
                "The recovery cannot be cancelled, because it has been confirmed. Repeat the command that began it.");
        }

        BrokerId[] frozen =
            [.. survey.Reports.Where(each => each.State.Stage == RecoveryStage.Frozen).Select(each => each.Broker)];
        await SendToAllAsync(
            survey.Request with { Survivors = [.. frozen] }, _ => new(RecoveryStep.Resume), _ => true, cancellation);
        return frozen;
    }

    public void Dispose() => _client?.Dispose();

    private static RefusedByClusterException Superseded(BrokerId broker) => new(
        $"Another command has changed the recovery of broker {broker}. Repeat this one when that has ended.");

    /// <summary>Returns a valid survey of a cluster that needs a recovery, or the recovery that it has had.</summary>
    private async Task<(BrokerSurvey Survey, RecoveryRequest? Applied)> FindNeedAsync(CancellationToken cancellation)
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            BrokerSurvey survey = await SurveyAsync(each => each.UnsettledFor(_roll), cancellation);
            if (survey.Finishing is { } finishing)
                return (survey, finishing);

            // Even with all majorities, replicas may abstain for good, as after their disks were replaced or restored.
            bool mayElect = survey.HasMajorities && !survey.AnyIs(RecoveryStage.Confirmed);
            if (mayElect && survey is { Serves: true, Completed: { } completed })
                return (survey, completed);

            bool waits = mayElect && !IsStopped && !survey.AnyIs(RecoveryStage.Frozen)
                && _time.GetElapsedTime(start) < SettleTimeout;
            if (!waits || survey.Completed is null)
                survey.Validate(_roll);
            if (mayElect && survey.Serves)
            {
                throw survey.Refusal("nothing needs one: the metadata and all partitions have leaders. Start a lost "
                    + "broker with an empty data directory, and it gets its replicas back.");
            }

            if (mayElect && IsStopped && _roll.Survivors is null && !survey.AnyIs(RecoveryStage.Frozen))
            {
                throw survey.Refusal($"no majority is lost, and broker {options.Id} is stopped. Start it. If it cannot "
                    + $"start, pass --survivors {string.Join(',', survey.Survivors)}.");
            }

            if (!waits)
                return (survey, null);
            await PauseAsync(
                $"waiting up to {SettleTimeout.TotalSeconds} s to see whether the cluster elects leaders by itself",
                cancellation);
        }
    }

    /// <param name="unsettled">Returns why the survey should be repeated, or null.</param>
    private async Task<BrokerSurvey> SurveyAsync(Func<BrokerSurvey, string?> unsettled, CancellationToken cancellation)
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            BrokerSurvey? survey;
            string? obstacle;
            try
            {
                _client ??= await SurvivorClient.OpenAsync(options, environment, cancellation);
                (survey, obstacle) = await _client.SurveyAsync(cancellation);
            }
            catch (NewerVersionException newer)
            {
                throw new RefusedByClusterException(newer.Message, newer);
            }

            if ((obstacle ??= unsettled(survey!)) is null)
                return survey!;
            if (_time.GetElapsedTime(start) >= (survey is null ? RestartTimeout : SettleTimeout))
                throw survey?.Refusal($"{obstacle}.") ?? new($"The recovery was refused, because {obstacle}.");
            await PauseAsync($"waiting, because {obstacle}", cancellation);
        }
    }

    private async Task<RecoveryProposal> ReplanAsync(RecoveryPoint? point, CancellationToken cancellation)
    {
        BrokerSurvey survey = await SurveyAsync(each => each.UnsettledFor(_roll), cancellation);
        if (survey.Finishing is { } finishing)
            return new RecoveryProposal(finishing);
        survey.Validate(_roll);
        return RecoveryProposal.Make(survey, point, options);
    }

    private async Task<RecoveryPoint?> FindPointAsync(RecoveryProposal plan, CancellationToken cancellation)
    {
        RecoveryPoint? point = null;
        await UseBackupAsync(
            plan.NeedsBackup,
            async (backup, token) => point = await backup.FindLatestAsync(plan.Metadata!.Metadata.Image, token),
            "read",
            cancellation);
        return point;
    }

    private async Task PinAsync(RecoveryProposal plan, CancellationToken cancellation)
    {
        if (plan.Point is { Number: var number })
        {
            HasPinned = await UseBackupAsync(
                plan.NeedsBackup, (backup, token) => backup.PinAsync(number, token), "pinned", cancellation);
        }
    }

    // With a replica of every partition, the recovery must not depend on the store.
    private async Task<bool> UseBackupAsync(
        bool isNeeded, Func<IRecoveryBackup, CancellationToken, Task> use, string verb, CancellationToken cancellation)
    {
        if (Backup is null)
            return false;

        TimeSpan timeout = isNeeded ? Timeout.InfiniteTimeSpan : OptionalBackupTimeout;
        using var expiry = new CancellationTokenSource(timeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, cancellation);
        try
        {
            await use(Backup, either.Token);
            return true;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException
            && !isNeeded && !cancellation.IsCancellationRequested)
        {
            _notes.Add($"The backup cannot be {verb} ({(failure is IOException ? failure.Message : "timed out")}). It "
                + "may be newer than the surviving logs, and expires unless you run 'broker backup pin'.");
            return false;
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"The recovery needs the backup, which cannot be {verb}: {failure.Message}. Fix the store, or add "
                + "--without-backup to restart the partitions without a surviving replica empty.",
                failure);
        }
    }

    /// <summary>Returns the plan of the frozen inventories.</summary>
    private async Task<RecoveryProposal> FreezeAsync(RecoveryProposal plan, CancellationToken cancellation)
    {
        RecoveryOrder freeze = new(RecoveryStep.Freeze, plan.Request, plan.Hash);
        try
        {
            await SendToAllAsync(
                plan.Request, _ => freeze, each => each.State.HasReached(RecoveryStage.Frozen, plan.Request),
                cancellation);
            if (plan.IsConfirmed)
                return plan;

            RecoveryProposal frozen = await ReplanAsync(plan.Point, cancellation);
            return frozen.Hash == freeze.Hash ? frozen : throw new RefusedByClusterException(
                "The plan changed before the survivors had stopped serving. Repeat the command to read the new plan.");
        }
        catch (RefusedByClusterException refused) when (!plan.IsConfirmed)
        {
            string resumed = string.Join(", ", await CancelAsync(cancellation));
            throw new RefusedByClusterException(
                $"{refused.Message} No data was given up, and these brokers have resumed: {resumed}."
                + (HasPinned ? $" Backup point {plan.Point!.Number} stays pinned." : ""));
        }
    }

    private RecoveryOrder ConfirmationFor(BrokerId broker, RecoveryProposal plan)
    {
        RecoveryOrder order = new(RecoveryStep.Confirm, plan.Request, plan.Hash);
        if (plan.Downloads![broker].ToArray() is [_, ..] partitions)
            return order with { Download = new(plan.Point!.Number, plan.Metadata!.Metadata.Image, partitions) };

        // Only the operator gives up a download that an earlier command has ordered.
        return Backup is not null && plan.Confirmed.Contains(broker) ? new(RecoveryStep.ReadState) : order;
    }

    /// <summary>Repeats an order to each survivor until it has taken effect there.</summary>
    /// <param name="isDone">Checks a survivor on which the order has no further effect.</param>
    private async Task SendToAllAsync(
        RecoveryRequest request, Func<BrokerId, RecoveryOrder> orderFor, Func<SurvivorReport, bool> isDone,
        CancellationToken cancellation)
    {
        var heardAt = new SortedDictionary<BrokerId, long>(
            request.Survivors.ToDictionary(broker => broker, _ => _time.GetTimestamp()));
        while (true)
        {
            List<string> awaited = [];
            foreach (BrokerId broker in heardAt.Keys.ToArray())
            {
                RecoveryOrder order = orderFor(broker);
                (SurvivorReport? report, string failure, _) = await _client!.SendAsync(broker, order, cancellation);
                if (report is null && _time.GetElapsedTime(heardAt[broker]) >= RestartTimeout)
                {
                    throw new RefusedByClusterException(
                        $"Broker {broker} does not respond ({failure}). Start it, and repeat the command.");
                }

                if (report is not null)
                    heardAt[broker] = _time.GetTimestamp();
                if (report?.State.IsChangedBy(order) != false)
                    awaited.Add($"broker {broker} to restart");
                else if (isDone(report))
                    heardAt.Remove(broker);
                else if (order.Step == RecoveryStep.ReadState)
                    awaited.Add($"broker {broker} ({report.Obstacle})");
                else
                    throw Superseded(broker);
            }

            if (awaited.Count == 0)
                return;
            await PauseAsync($"waiting for {string.Join(" and ", awaited)}", cancellation);
        }
    }

    private Task PauseAsync(string reason, CancellationToken cancellation)
    {
        if (reason != _reported)
            Progress(_reported = reason);
        return Task.Delay(PollInterval, _time, cancellation);
    }
}
