using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.State;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// Copies a share-partition's pending dead letters in the background. A record finishes only after its copy is
/// committed, so a failure in between duplicates the dead letter and never loses it.
/// </summary>
internal sealed class DeadLetterPump(SharePartition share, QueueResources resources)
{
    private const int MaxRuns = 4_096;
    private const int ReadBytes = 1 << 20;
    private const int FailuresBeforeWarning = 4;

    /// <summary>Nothing has failed, but the batch must be built and sent again.</summary>
    private const string Repeat = "";

    private static readonly TimeSpan SkipPeriod = TimeSpan.FromSeconds(2);

    // Records below the offset could not be downloaded. They stay pending, and the later ones go first for a while.
    private (long Below, long Since) _skipped;
    private int _isRunning;
    private uint _failedSends;
    private bool _hasLoggedLoop;

    /// <summary>Why the last attempt failed, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether several attempts in a row have failed.</summary>
    public bool IsBlocked { get; private set; }

    /// <summary>Does nothing if the pump is already running. Thread-safe.</summary>
    public void Start()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0 && RunAsync() is var running)
            _ = share.Store.Partition?.GuardAsync(running);
    }

    /// <summary>
    /// Waits until the dead letters of the records so far are written, or an attempt has failed. Each attempt has a
    /// timeout of its own, so the wait ends also without one.
    /// </summary>
    public async Task DrainAsync(TimeSpan? timeout = null)
    {
        (Deadlines deadlines, long end) = (resources.Deadlines, share.Store.EndOf(readCommitted: false));
        long deadline = timeout is { } wait ? deadlines.After(wait) : long.MaxValue;
        for (int ms = 1; Error is null && FirstPending(0) < end && deadlines.Now < deadline; ms = Math.Min(2 * ms, 64))
            await Task.Delay(TimeSpan.FromMilliseconds(ms), deadlines.Time);
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        int failures = 0;
        while (TakePending() is ({ } machine, { } pending))
        {
            long from = _skipped.Below;
            string? error;
            try
            {
                // If the decision were lost in a failover, a dead-lettered record could still be accepted.
                error = await share.Flush() ? await CopyAsync(machine, pending) : "The leader is changing.";
            }
            catch (Exception failure)
            {
                if (failure.Message != Error && !share.IsClosed)
                    QueueLog.DeadLettersFailed(resources.Logger, failure, share.Store.Id, share.Group);
                error = failure.Message;
            }

            // The error of skipped records remains.
            if (error is null && from > 0)
                continue;

            Error = error;
            failures = Error is null ? 0 : failures + 1;
            IsBlocked = failures >= FailuresBeforeWarning;
            if (failures == FailuresBeforeWarning)
                QueueLog.DeadLettersPending(resources.Logger, share.Store.Id, share.Group, Error!);
            if (failures > 0 && !(_skipped.Below > from && FirstPending(_skipped.Below) is not null))
                await Task.Delay(TimeSpan.FromMilliseconds(50 << Math.Min(failures, 5)), resources.Deadlines.Time);
        }
    }

    private long? FirstPending(long from)
    {
        using (share.Enter(out DeliveryMachine? machine))
            return machine is not null && machine.DeadLetters.TryFind(from, out var run) ? run.First : null;
    }

    private (DeliveryMachine?, RangeMap<RecordState>?) TakePending()
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is not { DeadLetters.Count: > 0 })
            {
                // Under the lock, so that the next dead letter starts the pump again.
                (Error, IsBlocked, _skipped, _isRunning) = (null, false, (0, 0), 0);
                return default;
            }

            if (_skipped.Below > 0 && (resources.Deadlines.Since(_skipped.Since) >= SkipPeriod
                || !machine.DeadLetters.TryFind(_skipped.Below, out _)))
            {
                _skipped = (0, 0);
            }

            var pending = new RangeMap<RecordState>();
            foreach (OffsetRun<RecordState> run in machine.DeadLetters.Within(_skipped.Below, long.MaxValue))
            {
                pending.Set(run.First, run.End, run.Value);
                if (pending.Count == MaxRuns)
                    break;
            }

            return (machine, pending);
        }
    }

    private async Task<string?> CopyAsync(DeliveryMachine machine, RangeMap<RecordState> pending)
    {
        ClusterImage image = resources.Cluster.Image;
        QueueRules config = share.Store.ConfigOf(share.Group, image);
        if (config is { UsesDeadLetterExchange: true, Declaration.Value: var queue })
            return await SendAsync(machine, pending, image, config, null, bytes => RepublishAsync(queue, bytes));
        if (config.DeadLetterTopic is not { } name || name == share.Topic)
            return await DiscardAsync(pending, config.DeadLetterTopic);

        // With a selector, there may be nothing to write.
        (TopicImage? topic, RecordClassifier? selection) = (image.FindTopic(name), SelectionOf(image, config));
        if (topic is null && selection is null)
            return await resources.DeadLetters.ProvideTopicAsync(share.Group, name);
        if (resources.DeadLetters.Denial(share.Group, share.Topic, name, image) is { } denial)
            return denial;

        return await SendAsync(machine, pending, image, config, selection, async bytes =>
        {
            if (topic is null)
                return await resources.DeadLetters.ProvideTopicAsync(share.Group, name) ?? Repeat;
            int target = (int)((share.Store.Id.Index + _failedSends) % topic.Partitions.Count);
            string? error = await resources.DeadLetters.SendAsync(topic, target, bytes);
            _failedSends += error is null ? 0u : 1u;
            return error;
        });
    }

    /// <summary>The exchange repeats only the copies that failed, so that its other queues get no duplicates.</summary>
    private Task<string?> RepublishAsync(Guid queue, byte[] batch)
    {
        int failures = 0;
        return resources.DeadLetters.Republish(new(queue, batch, error =>
        {
            (Error, IsBlocked) = (error, ++failures >= FailuresBeforeWarning);
            if (failures == FailuresBeforeWarning)
                QueueLog.DeadLettersPending(resources.Logger, share.Store.Id, share.Group, error);
            return !share.IsClosed;
        }));
    }

    /// <param name="send">Returns null once the batch is stored, or else the reason or <see cref="Repeat"/>.</param>
    private async Task<string?> SendAsync(
        DeliveryMachine machine,
        RangeMap<RecordState> pending,
        ClusterImage image,
        QueueRules config,
        RecordClassifier? selection,
        Func<byte[], Task<string?>> send)
    {
        int source = share.Store.Id.Index;
        long now = resources.Deadlines.Time.GetUtcNow().ToUnixTimeMilliseconds();
        RangeMap<WorkerError> errors;
        using (share.Enter(out _))
            errors = machine.Ledger.Errors.Clone();
        var batch = new DeadLetterBatch(new TopicPartition(share.Topic, source), share.Group, pending, now)
        {
            Errors = errors,
            Selection = selection,
            LimitsHops = config.DeadLetterTopic is { } target && !(config.HoldsLoopingLetters && EndsLoop(target)),
            HoldsLooping = config.HoldsLoopingLetters,
        };
        byte[]? bytes;
        using (var read = new LogSlices())
        {
            pending.TryFind(0, out OffsetRun<RecordState> first);
            FetchOutcome outcome =
                await share.Reader.ReadOrDownloadAsync(first.First, pending.Length > 1 ? ReadBytes : 1, read);
            if (outcome.Download is not null || outcome.Message is not null)
            {
                _skipped = (outcome.UnreadableEnd.Value, resources.Deadlines.Now);
                return outcome.Message ?? $"Offset {first.First} is still being downloaded from remote storage.";
            }

            if (outcome.Fault != PartitionFault.None || read.NextOffset.Value <= first.First)
                return $"Offset {first.First} cannot be read ({outcome.Fault}).";
            bytes = await resources.Decompression.RunAsync(
                () => batch.Build(read, config.CopiesDeadLetters, resources.Limits));
        }

        // The config decides which records finish without a copy of their content.
        if (batch.Lost.Count > 0 || batch.Looping > 0 || selection is not null)
        {
            if (await AwaitRulesAsync() is { } pause)
                return pause;
            if (share.Config != config || SelectorOf(resources.Cluster.Image) != SelectorOf(image))
                return null;
        }

        if (bytes is not null && await send(bytes) is { } error)
            return error == Repeat ? null : error;

        share.Counts.Add(DeliveryEvent.DeadLettered, batch.Count);
        Finish(pending, batch.End, batch.Looping, batch.Lost);
        return batch is { Count: 0, Held: { } held }
            ? $"Offset {held} was dead-lettered {DeadLetterBatch.MaxHops} times. To end the loop, set "
                + $"{ShareConfigTable.DeadLetterTopic} to a topic that ends in .dlq and is no queue."
            : null;
    }

    /// <summary>The own group of such a topic keeps the letters that fail again.</summary>
    private bool EndsLoop(string topic) => DeadLetterTopics.IsDefaultName(topic)
        && resources.Cluster.Image.FindTopic(topic) is not { Settings.IsQueue: true };

    /// <summary>A durable subscription's selector. Null if it has none, or this broker's may be outdated.</summary>
    private RecordClassifier? SelectionOf(ClusterImage image, QueueRules config) =>
        SelectorOf(image) is { Length: > 0 } text
        && !share.MayHaveStaleConfig && resources.TypedProperties is { } typed
            ? new(config, new(Selector.Parse(text), typed))
            : null;

    private string? SelectorOf(ClusterImage image) =>
        image.ConfigsOfGroup(share.Group).GetValueOrDefault(SubscriptionConfigs.Selector);

    private async Task<string?> DiscardAsync(RangeMap<RecordState> pending, string? topic)
    {
        if (await AwaitRulesAsync() is { } pause)
            return pause;
        if (share.Config.DeadLetterTopic != topic || (topic is null && share.Config.HasDeadLetters))
            return null;

        var all = new RangeMap<bool>();
        foreach (OffsetRun<RecordState> run in pending)
            all.Set(run.First, run.End, true);
        Finish(pending, long.MaxValue, topic is null || share.ReceivesDeadLetters ? 0 : pending.Length, all);
        return null;
    }

    /// <summary>Returns null once the config is known to be current, or else the reason.</summary>
    private async ValueTask<string?> AwaitRulesAsync()
    {
        if (!share.IsReplicated)
            return null;
        await resources.Discards.WaitAsync(share.Store.Id, CancellationToken.None);
        return resources.Discards.Allows(share.Store.Id) || resources.Discards.Obstacle is not { } obstacle
            ? null
            : $"Discarding is paused, because {obstacle}.";
    }

    /// <param name="lost">The records whose content no dead letter has.</param>
    private void Finish(RangeMap<RecordState> pending, long end, long looping, RangeMap<bool> lost)
    {
        if (looping > 0 && !_hasLoggedLoop)
            QueueLog.DeadLetterLoop(resources.Logger, share.Store.Id, share.Group, looping);
        _hasLoggedLoop |= looping > 0;

        // An offset reset carries the pending records over to a new machine.
        share.Update(machine =>
        {
            foreach (OffsetRun<bool> run in lost)
            {
                foreach ((long first, long after, RecordState state) in machine.DeadLetters.Within(run.First, run.End))
                {
                    // A dead letter that fails again stays where it is, and waits for a redrive.
                    if (machine.KeepsLetters)
                        machine.Park(first, after, LetterLedger.GivenUp);
                    else
                        machine.CountDiscarded(state.Status, after - first);
                }
            }

            foreach (OffsetRun<RecordState> run in pending.Within(0, end))
                machine.FinishDeadLetters(run.First, run.End);
        });
    }
}
