using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Queues.State;
using Broker.Server.Timing;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>
/// Copies a share-partition's pending dead letters in the background. A record finishes only after its copy is
/// committed, so a failure in between duplicates the dead letter and never loses it. A letter that must wait
/// does not hold up those for other targets: see <see cref="LetterLanes"/>.
/// </summary>
internal sealed class DeadLetterPump(SharePartition share, QueueResources resources)
{
    private const int FailuresBeforeWarning = 4;

    /// <summary>Letters for a busy target must be read twice, so the next batch waits up to this long.</summary>
    private static readonly TimeSpan WriteWait = TimeSpan.FromMilliseconds(LetterWrites.SlowMs);
    private static readonly TimeSpan PurgeWait = TimeSpan.FromSeconds(2);

    private readonly Pulse _changed = new();
    private int _isRunning;

    // Under the share-partition's lock.
    private long _firstMoving = long.MaxValue;
    private bool _isFull;
    private OffsetSet? _purgeable;

    // It concerns all letters. Only the running pump changes it, under that lock.
    private (string? Error, int Failures) _failure;

    // Only the running pump uses the fields below.
    private LetterLanes _lanes = null!;
    private LetterWrites? _writes;
    private TopicId _declaration;
    private long _pending;
    private uint _failedSends;
    private bool _hasLoggedLoop;

    /// <summary>Why some or all dead letters wait, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>Why a dead-letter topic refused the last write, while letters wait.</summary>
    public ErrorCause? Cause { get; private set; }

    /// <summary>Whether several attempts in a row have failed, for at least one target.</summary>
    public bool IsBlocked { get; private set; }

    private TimeProvider Time => resources.Deadlines.Time;

    private LetterReader Reader => field ??= new(share, resources);

    private long End => share.Store.EndOf(readCommitted: false);

    /// <summary>Starts the pump, or makes the running one look for new letters. Thread-safe.</summary>
    public void Start(bool hasNew = true)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0 && RunAsync() is var running)
            _ = share.Store.Partition?.GuardAsync(running);
        else if (hasNew)
            _changed.Fire();
    }

    /// <summary>
    /// Waits until each dead letter of the records so far is written, or an attempt for it has failed. Each attempt has
    /// a timeout of its own, so the wait ends also without one.
    /// </summary>
    public async Task DrainAsync(TimeSpan? timeout = null)
    {
        (Deadlines deadlines, long end) = (resources.Deadlines, End);
        long deadline = timeout is { } wait ? deadlines.After(wait) : long.MaxValue;
        for (int ms = 1; IsMoving(end) && deadlines.Now < deadline; ms = Math.Min(2 * ms, 64))
            await Task.Delay(TimeSpan.FromMilliseconds(ms), deadlines.Time);
    }

    /// <summary>
    /// Finishes the letters below an offset that are <see cref="RoutedLetter.IsPurgeable"/>, and returns their number.
    /// </summary>
    public async Task<long> PurgeAsync(long end)
    {
        if (share.Config is not { UsesDeadLetterExchange: true, KeepsUnrouted: false })
            return 0;

        // A new leader must route the letters first.
        await DrainAsync(PurgeWait);
        long purged = 0;
        share.Update(machine =>
        {
            foreach (OffsetRun<bool> run in (_purgeable ?? new()).Within(0, end))
                purged += machine.Cuts.PurgeDeadLetters(run.First, run.End);
        });
        _changed.Fire();
        return purged;
    }

    private bool IsMoving(long end)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            return machine is { DeadLetters.Count: > 0 } && _failure.Error is null && (_firstMoving < end
                || (!_isFull && machine.Failures.Unread.TryFind(0, out var run) && run.First < end));
        }
    }

    private async Task RunAsync()
    {
        await Task.Yield();
        _lanes = new();
        RouteVersion routes = new(share);

        // The rules of a deleted topic no longer name its declaration.
        _declaration = share.Config.IsDeclared ? share.Config.Declaration : _declaration;

        // The lanes of an earlier run are gone.
        using (share.Enter(out DeliveryMachine? first))
        {
            foreach (OffsetRun<RecordState> run in first?.DeadLetters ?? new())
                first!.Failures.Unread.Add(run.First, run.End);
        }

        while (true)
        {
            Task changed = _changed.Next;
            CollectWrites();
            long version = routes.At(resources.Cluster.Image);
            if (!TrySelect(version, out LetterSelection? selection))
                return;
            if (selection is null)
            {
                // A new binding starts no pump, so the wait has a limit.
                long ms = Math.Clamp(_lanes.NextDue(version) - share.Uptime, 1, LetterLanes.BackoffOf(4));
                await changed.WithinAsync(TimeSpan.FromMilliseconds(ms), Time, CancellationToken.None);
                continue;
            }

            string? error;
            try
            {
                // If the decision were lost in a failover, a dead-lettered record could still be accepted.
                error = await share.Flush() ? await CopyAsync(selection) : "The leader is changing.";
            }
            catch (Exception failure)
            {
                if (failure.Message != Error && !share.IsClosed)
                    QueueLog.DeadLettersFailed(resources.Logger, failure, share.Store.Id, share.Group);
                error = failure.Message;
            }

            using (share.Enter(out _))
            {
                _failure = error is null ? default : (error, _failure.Failures + 1);
                Publish();
            }

            if (error is not null)
                await Task.Delay(TimeSpan.FromMilliseconds(LetterLanes.BackoffOf(_failure.Failures)), Time);
        }
    }

    /// <summary>False if the pump has ended.</summary>
    private bool TrySelect(long version, out LetterSelection? selection)
    {
        selection = null;
        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is { DeadLetters.Count: > 0 })
            {
                _pending = machine.DeadLetters.Length;
                selection = _lanes.Select(machine.DeadLetters, machine.Failures.Unread, share.Uptime, version);
                _failure = selection is null ? default : _failure;
                Publish();
                return true;
            }

            if (machine is null && !_lanes.IsEmpty && !_declaration.IsEmpty
                && resources.Cluster.Image.FindQueue(_declaration) is null)
            {
                resources.Discards.Log.AddLoss(
                    share.Topic, DiscardReason.Removed, _pending, "it was deleted while its dead letters waited");
            }

            // Under the lock, so that the next dead letter starts the pump again.
            (Error, Cause, IsBlocked, _failure, _firstMoving) = (null, null, false, default, long.MaxValue);
            (_lanes, _writes, _purgeable, _isRunning) = (null!, null, null, 0);
            return false;
        }
    }

    /// <summary>Call it under the share-partition's lock.</summary>
    private void Publish()
    {
        (string? error, int failures) = _failure.Error is null ? _lanes.Obstacle : _failure;
        if (failures >= FailuresBeforeWarning && !IsBlocked)
            QueueLog.DeadLettersPending(resources.Logger, share.Store.Id, share.Group, error!);
        (Error, IsBlocked) = (error, failures >= FailuresBeforeWarning);
        (_firstMoving, _isFull) = (_lanes.FirstMoving, _lanes.IsFull);
    }

    private async Task<string?> CopyAsync(LetterSelection selection)
    {
        ClusterImage image = resources.Cluster.Image;
        QueueRules config = share.Store.ConfigOf(share.Group, image);
        (string? name, TopicImage? topic, RecordClassifier? selector) = (null, null, null);
        if (!config.UsesDeadLetterExchange)
        {
            if ((name = config.DeadLetterTopic) is null || (name == share.Topic && !share.Kind.OwnsRecords))
                return await DiscardAsync(selection, name);

            // With a selector, there may be nothing to write.
            (topic, selector) = (image.FindTopic(name), Reader.SelectionOf(image, config));
            if (topic is null && selector is null)
                return await resources.DeadLetters.ProvideTopicAsync(share.Group, name);
            if (resources.DeadLetters.Denial(share.Group, share.Topic, name, image) is { } denial)
                return denial;
        }

        LetterRead read = await Reader.ReadAsync(selection, image, config, selector);
        if (read.UnreadableEnd > selection.First)
            SetAside(selection, read.UnreadableEnd, read.Error!);
        else if (read.Batch is not { } batch)
            return read.Error;
        else if (read.Bytes is not { } bytes)
            Place(selection, batch, []);
        else if (batch.IsDiverted)
            await DivertAsync(selection, batch, bytes, Reader.FindLoopEnd(image)!);
        else if (name is not null)
            return await WriteAsync(selection, batch, bytes, name, topic);
        else
            return await RouteAsync(selection, batch, new(config.Declaration.Value, bytes) { End = End });
        return null;
    }

    private async Task<string?> RouteAsync(LetterSelection selection, DeadLetterBatch batch, ExchangeLetters letters)
    {
        if (resources.DeadLetters.Exchanges is not { } router)
            return "The broker is starting.";
        (IReadOnlyList<RoutedLetter> routed, string? error) = await router.RouteAsync(letters, _lanes.WrittenOf);
        if (error is not null)
            return error;
        Place(selection, batch, routed);

        List<Task> started = [];
        LetterWrites writes = _writes ??= new(router, _lanes, _changed);
        foreach (var same in routed.SelectMany(each => each.Targets, (letter, target) => (letter, target))
            .GroupBy(each => each.target, each => each.letter))
        {
            for (; writes.IsBusy(share.Uptime); CollectWrites())
                await _changed.UntilAsync(() => writes.HasEnded, WriteWait, Time, CancellationToken.None);
            if (writes.TryStart(same.Key, same, share.Uptime) is { } write && selection.IsNew)
                started.Add(write);
        }

        await Waiting.AllAsync(started).WithinAsync(WriteWait, Time, CancellationToken.None);
        return null;
    }

    /// <summary>Returns null once the batch is written or must be built again, or else the reason.</summary>
    private async Task<string?> WriteAsync(
        LetterSelection selection, DeadLetterBatch batch, byte[] bytes, string name, TopicImage? topic)
    {
        if (topic is null)
            return await resources.DeadLetters.ProvideTopicAsync(share.Group, name);
        int target = (int)((share.Store.Id.Index + _failedSends) % topic.Partitions.Count);
        (string? error, Cause) = await resources.DeadLetters.SendAsync(topic, target, bytes);
        _failedSends += error is null ? 0u : 1u;
        if (error is null)
            Place(selection, batch, []);
        return error;
    }

    /// <summary>A refusal holds up only these letters, because the others have another target.</summary>
    private async Task DivertAsync(LetterSelection selection, DeadLetterBatch batch, byte[] bytes, TopicImage topic)
    {
        if (!_hasLoggedLoop)
            QueueLog.DeadLettersDiverted(resources.Logger, share.Store.Id, topic.Name,
                Shell.Command($"broker queue redrive {share.Group} --from-topic {topic.Name}"));
        _hasLoggedLoop = true;

        if (await WriteAsync(selection, batch, bytes, topic.Name, topic) is { } error)
            SetAside(selection, batch.End, $"Offset {selection.First} is in a loop of dead letters. {error}");
    }

    /// <summary>Gives each letter of a batch its lanes, and finishes those that need none.</summary>
    private void Place(LetterSelection selection, DeadLetterBatch batch, IReadOnlyList<RoutedLetter> routed)
    {
        (OffsetSet done, int waiting) = (selection.Below(batch.End), 0);
        _lanes.BeginPlacing(selection, batch.End);
        foreach (RoutedLetter letter in routed.Where(each => each.Error is not null || each.Targets.Any()))
        {
            done.Remove(letter.Offset, letter.Offset + 1);
            waiting++;
            _lanes.Place(selection, letter);
        }

        foreach (OffsetRun<bool> run in batch.Held.Within(0, batch.End))
        {
            done.Remove(run.First, run.End);
            _lanes.SetAside(
                run.First, run.End,
                $"Offset {run.First} is in a loop of dead letters. To end the loop, set "
                + $"{ShareConfigTable.DeadLetterTopic} to a topic that ends in .dlq and is no queue.");
        }

        share.Counts.Add(DeliveryEvent.DeadLettered, batch.Count - waiting);
        NotePurgeable(selection, batch.End, routed);
        Finish(selection.Below(batch.End), done, batch.Looping, batch.Lost);
    }

    private void NotePurgeable(LetterSelection selection, long end, IReadOnlyList<RoutedLetter> routed)
    {
        using (share.Enter(out DeliveryMachine? machine))
        {
            _purgeable?.Remove(0, machine?.Ledger.Start ?? 0);
            foreach (OffsetRun<RecordState> run in selection.Letters.Within(0, end))
                _purgeable?.Remove(run.First, run.End);
            foreach (RoutedLetter letter in routed.Where(each => each.IsPurgeable))
                (_purgeable ??= new()).Add(letter.Offset, letter.Offset + 1);
        }
    }

    /// <summary>For letters that cannot be read or written now, so that the later ones go first.</summary>
    private void SetAside(LetterSelection selection, long end, string cause)
    {
        OffsetSet unreadable = selection.Below(end);
        _lanes.BeginPlacing(selection, end);
        foreach (OffsetRun<bool> run in unreadable.Within(0, end))
            _lanes.SetAside(run.First, run.End, cause);
        Finish(unreadable, new(), 0, new());
    }

    private void CollectWrites()
    {
        if (_writes is not { HasEnded: true })
            return;
        OffsetSet done = _writes.Collect(share.Uptime);
        share.Counts.Add(DeliveryEvent.DeadLettered, done.Length);
        Finish(new(), done, 0, new());
    }

    private async Task<string?> DiscardAsync(LetterSelection selection, string? topic)
    {
        if (await Reader.AwaitRulesAsync() is { } pause)
            return pause;
        if (share.Config.DeadLetterTopic != topic || (topic is null && share.Config.HasDeadLetters))
            return null;

        var all = new RangeMap<bool>();
        foreach (OffsetRun<RecordState> run in selection.Letters)
            all.Set(run.First, run.End, true);
        _lanes.BeginPlacing(selection, long.MaxValue);
        OffsetSet done = selection.Below(long.MaxValue);
        Finish(done, done, topic is null || share.Kind.HoldsDeadLetters ? 0 : done.Length, all);
        return null;
    }

    /// <param name="read">The letters that are no longer new.</param>
    /// <param name="lost">The records whose content no dead letter has.</param>
    private void Finish(OffsetSet read, OffsetSet done, long looping, RangeMap<bool> lost)
    {
        if (looping > 0 && !_hasLoggedLoop)
            QueueLog.DeadLetterLoop(resources.Logger, share.Store.Id, share.Group, looping);
        _hasLoggedLoop |= looping > 0;
        foreach (OffsetRun<bool> run in done.Within(0, long.MaxValue))
            _lanes.Forget(run.First, run.End);
        _lanes.EndPlacing(share.Uptime);

        // An offset reset carries the pending records over to a new machine.
        share.Update(machine =>
        {
            foreach (OffsetRun<bool> run in lost)
            {
                foreach ((long first, long after, RecordState state) in machine.DeadLetters.Within(run.First, run.End))
                {
                    // A dead letter that fails again stays where it is, and waits for a redrive.
                    if (machine.Retries.KeepsLetters)
                        machine.Park(first, after, LetterLedger.GivenUp);
                    else
                        machine.Failures.CountDiscarded(state.Status, after - first, machine.Config.HasDeadLetters);
                }
            }

            foreach (OffsetRun<bool> run in read.Within(0, long.MaxValue))
                machine.Failures.Unread.Remove(run.First, run.End);
            foreach (OffsetRun<bool> run in done.Within(0, long.MaxValue))
                machine.FinishDeadLetters(run.First, run.End);
            Publish();
        });
    }
}
