using System.Runtime.ExceptionServices;
using System.Text.RegularExpressions;
using Broker.Client.Connections;
using Broker.Client.Membership;
using Broker.Client.Metadata;
using Broker.Client.TestTime;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Consuming;

/// <summary>The part of a consumer that does not depend on key and value types. Owns its background work.</summary>
internal abstract class ConsumerControl : IConsumerControl, IWorker
{
    private readonly ClientOptions _options;
    private readonly MetadataCache _metadata;
    private readonly ConnectionPool _connections;
    private readonly OffsetLookup _lookup;
    private readonly GroupOffsets? _offsets;
    private readonly CancellationTokenSource _closing = new();
    private readonly Task _background;
    private GroupMember? _member;
    private Task _leaving = Task.CompletedTask;
    private Task? _disposal;

    protected ConsumerControl(
        ClientOptions options, ConsumerOptions settings, ConnectionPool pool, MetadataCache metadata)
    {
        (_options, Settings, _metadata) = (options, settings, metadata);
        State = new ConsumerState(options.Clock);
        _connections = metadata.CreatePool();
        _lookup = new OffsetLookup(options, pool, metadata, settings.Isolation.GetValueOrDefault());
        _offsets = settings.GroupId is null ? null : new GroupOffsets(options, settings, metadata, State);
        PositionResolver positions = new(options, settings, State, _lookup, _offsets);
        _background = Task.WhenAll(
            new Fetcher(options, settings, _connections, metadata, State, positions).RunAsync(_closing.Token),
            _offsets?.RunAsync(_closing.Token) ?? Task.CompletedTask);
        options.Workers?.Add(this);
    }

    public ConsumerOptions Settings { get; }

    public ClientOptions ClientOptions => _options;

    public GroupOffsets Offsets =>
        _offsets ?? throw new InvalidOperationException("subscribing and committing need ConsumerOptions.GroupId");

    public IReadOnlyList<TopicPartition> Assignment => State.Partitions();

    public bool IsMember => _offsets?.Generation is not null;

    public RebalanceCallbacks? Rebalance { get; set; }

    public bool IsClosed
    {
        get
        {
            lock (State.Lock)
                return State.IsClosed;
        }
    }

    protected ConsumerState State { get; }

    public void Subscribe(params IEnumerable<string> topics)
    {
        string[] names = [.. topics.Distinct()];
        if (names.Length == 0)
            throw new ArgumentException("name at least one topic, or call UnsubscribeAsync", nameof(topics));
        Array.ForEach(names, TopicNames.Validate);
        Subscribe(new TopicFilter(names, null));
    }

    public void Subscribe(Regex pattern) =>
        Subscribe(new TopicFilter([], new Regex($"^(?:{pattern})$", pattern.Options, pattern.MatchTimeout)));

    public Task UnsubscribeAsync()
    {
        lock (State.Lock)
        {
            if (_member is { } member)
                (_member, _leaving) = (null, Task.Run(member.CloseAsync));
            return _leaving;
        }
    }

    public async Task AssignAsync(IEnumerable<TopicPartition> partitions, CancellationToken token = default)
    {
        TopicPartition[] all = [.. partitions];
        StartPosition any = StartPosition.At(Offset.Zero);
        await Task.WhenAll(all.Select(partition => ResolveAsync(partition, any, token))).ConfigureAwait(false);
        await AssignAsync(all, [], token).ConfigureAwait(false);
    }

    public async Task AssignAsync(
        IReadOnlyDictionary<TopicPartition, StartPosition> partitions, CancellationToken token = default)
    {
        TopicPartition[] all = [.. partitions.Keys];
        Offset[] starts = await Task.WhenAll(all.Select(each => ResolveAsync(each, partitions[each], token)))
            .ConfigureAwait(false);
        await AssignAsync(all, starts, token).ConfigureAwait(false);
    }

    public void Seek(TopicPartition partition, StartPosition position)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(position.Offset?.Value ?? 0, nameof(position));
        State.Update(() => State.CursorOf(partition).Seek(position));
    }

    /// <summary>Returns each partition's records again from the given one on, unless it was rewound further.</summary>
    public void Redeliver(IEnumerable<RecordPosition> firsts) => State.Update(() =>
    {
        foreach ((TopicPartition partition, Offset offset) in firsts)
        {
            if (!State.Cursors.TryGetValue(partition, out var cursor) || !cursor.HasPosition)
                continue;
            if (offset < cursor.Delivered)
                cursor.Rewind(offset);
            if (offset <= cursor.IterationStart)
                cursor.IterationStart = null;
        }
    });

    /// <summary>The last position that was not in the log, if it was reset within this time.</summary>
    public RecordPosition? OutOfRangeWithin(TimeSpan time)
    {
        lock (State.Lock)
        {
            return State.LastOutOfRange is { } last && _options.Clock.GetElapsedTime(last.At) < time
                ? last.Position
                : null;
        }
    }

    /// <summary>Describes a partition whose fetches have failed for longer than this time, or returns null.</summary>
    public string? FindUnreadable(TimeSpan time)
    {
        lock (State.Lock)
        {
            return State.Cursors.Values.Where(cursor => !cursor.IsPaused)
                .Select(cursor => cursor.Failures?.Describe($"{cursor.Partition}", _options.Clock, time))
                .FirstOrDefault(each => each is not null);
        }
    }

    public void LimitBatches(int records)
    {
        lock (State.Lock)
            State.BatchLimit = records;
    }

    /// <summary>Skips the records that a partition's previous owner passed to <see cref="StoreCompleted"/>.</summary>
    public void SkipCompleted() => State.Update(() => State.SkipsCompleted = true);

    /// <summary>Adds records that were processed out of order to the partition's commits.</summary>
    public void StoreCompleted(TopicPartition partition, IEnumerable<Offset> offsets) => State.Update(() =>
    {
        if (!State.Cursors.TryGetValue(partition, out PartitionCursor? cursor))
            return;
        IEnumerable<long> returned = offsets.Where(each => each < cursor.Delivered).Select(each => each.Value);
        cursor.Completed = [.. cursor.Completed.Union(returned).Order()];
    });

    /// <summary>Makes disposal give up its final commit and its request to leave the group.</summary>
    public void AbortClose() => State.CloseDeadline.Cancel();

    public void Skip(RecordDeserializationException error) => State.Update(() =>
    {
        if (!State.Cursors.TryGetValue(error.Record.Partition, out var cursor) || cursor.Undecodable != error)
            return;
        (cursor.Position, cursor.PositionEpoch) = (error.Record.Offset + 1, PartitionCursor.NoEpoch);
        cursor.Undecodable = null;
    });

    public void Pause(params IEnumerable<TopicPartition> partitions) => SetPaused([.. partitions], true);

    public void Resume(params IEnumerable<TopicPartition> partitions) => SetPaused([.. partitions], false);

    public async Task<Offset> PositionAsync(TopicPartition partition, CancellationToken token = default)
    {
        Offset position = default;
        using CancellationTokenSource timeout = new(_options.OperationTimeout, _options.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(token, timeout.Token);
        try
        {
            await State.WaitUntilAsync(IsKnown, either.Token).ConfigureAwait(false);
            return position;
        }
        catch (OperationCanceledException) when (!token.IsCancellationRequested)
        {
            throw new RequestException(
                ErrorCode.RequestTimedOut, $"{partition} has no position", "its leader or coordinator is unavailable");
        }

        bool IsKnown()
        {
            PartitionCursor cursor = State.CursorOf(partition);
            if (!cursor.HasPosition && cursor.Error is { } error)
                ExceptionDispatchInfo.Throw(error);
            position = cursor.Unfinished ?? cursor.Position;
            return cursor.HasPosition;
        }
    }

    public async Task<long> LagAsync(TopicPartition partition, CancellationToken token = default)
    {
        Offset end = await ResolveAsync(partition, StartPosition.Latest, token).ConfigureAwait(false);
        Offset position = await PositionAsync(partition, token).ConfigureAwait(false);
        return _metadata.Current.GapsOf(partition).Distance(position.Value, end.Value);
    }

    public Task<Offset> ResolveAsync(
        TopicPartition partition, StartPosition position, CancellationToken token = default) =>
        _lookup.ResolveAsync(partition, position, token);

    public Task<int> PartitionCountAsync(string topic, CancellationToken token = default) =>
        _lookup.PartitionCountAsync(topic, token);

    public bool StoreOffset(TopicPartition partition, Offset next)
    {
        lock (State.Lock)
        {
            if (!State.Cursors.TryGetValue(partition, out PartitionCursor? cursor) || next > cursor.Position)
                return false;
            cursor.Store(next);
            return true;
        }
    }

    public Task CommitAsync(CancellationToken token = default)
    {
        // Disposal revokes the partitions also after the loop body has thrown, and while it is still running.
        if (Settings.AutoStoreOffsets && !State.InRevokeCallback.Value)
        {
            lock (State.Lock)
            {
                foreach (PartitionCursor cursor in State.Cursors.Values)
                    cursor.Store(State.FirstUnseen(cursor) ?? cursor.Delivered);
            }
        }

        return Offsets.CommitAsync(null, token);
    }

    public Task CommitAsync(IReadOnlyDictionary<TopicPartition, Offset> offsets, CancellationToken token = default)
    {
        if (offsets.Values.Any(offset => offset < Offset.Zero))
            throw new ArgumentOutOfRangeException(nameof(offsets), "an offset must not be negative");
        foreach ((TopicPartition partition, Offset next) in offsets)
            StoreOffset(partition, next);
        return Offsets.CommitAsync(offsets.ToDictionary(), token);
    }

    public async Task<Offset?> CommittedAsync(TopicPartition partition, CancellationToken token = default)
    {
        var committed = await Offsets.FetchAsync([partition], requireStable: true, token).ConfigureAwait(false);
        return committed.TryGetValue(partition, out PartitionOffset found) ? found.Offset : null;
    }

    /// <summary>A consumer has work only while a loop reads from it.</summary>
    public async Task<string?> FindWorkAsync(CancellationToken token)
    {
        (TopicPartition Partition, Offset? Next)[] positions;
        string name = $"a consumer of group '{Settings.GroupId}'";
        lock (State.Lock)
        {
            if (State.IsProcessing)
                return $"{name} processes its read {State.Polls}";
            if (!State.IsWaiting)
                return null;
            if (State.IsSubscribed && (!IsMember || State.IsRebalancing || State.Cursors.Count == 0))
                return $"{name} waits for its assignment";
            positions = [.. State.Cursors.Values.Select(each =>
                (each.Partition, each.HasPosition ? each.Delivered : (Offset?)null))];
        }

        Offset[] ends = await Task.WhenAll(positions.Select(each =>
            ResolveAsync(each.Partition, StartPosition.Latest, token))).ConfigureAwait(false);
        string[] lagging =
            [.. from each in positions.Zip(ends) where !(each.First.Next >= each.Second) select $"{each}"];
        return lagging is [] ? null : $"{name} lags in {string.Join(", ", lagging)}";
    }

    public ValueTask DisposeAsync()
    {
        _options.Workers?.Remove(this);
        State.Update(() => (State.IsClosed, _disposal) = (true, _disposal ?? Task.Run(CloseAsync)));
        return new ValueTask(_disposal!);
    }

    private async Task CloseAsync()
    {
        await UnsubscribeAsync().ConfigureAwait(false);
        if (_offsets is not null)
            await _offsets.FinalCommitAsync().ConfigureAwait(false);
        await _closing.CancelAsync().ConfigureAwait(false);
        await _background.ConfigureAwait(false);
        State.Assign([]);
        await _connections.DisposeAsync().ConfigureAwait(false);
        if (_offsets is not null)
            await _offsets.DisposeAsync().ConfigureAwait(false);
    }

    private void Subscribe(TopicFilter filter) => State.Update(() =>
    {
        ObjectDisposedException.ThrowIf(State.IsClosed, typeof(Consumer));
        if (_member is null && (State.Cursors.Count > 0 || !_leaving.IsCompleted))
            throw new InvalidOperationException("first clear the manual assignment, or await UnsubscribeAsync");
        _member ??= new GroupMember(_options, Settings, _metadata, State, Offsets, () => Rebalance);
        _member.Subscribe(filter);
    });

    private async Task AssignAsync(TopicPartition[] partitions, Offset[] starts, CancellationToken token)
    {
        if (_offsets is not null)
            await _offsets.AutoCommitAsync(token).ConfigureAwait(false);
        State.Update(() =>
        {
            ObjectDisposedException.ThrowIf(State.IsClosed, typeof(Consumer));
            if (State.IsSubscribed)
                throw new InvalidOperationException("the group assigns this consumer's partitions; unsubscribe first");
            State.Assign(partitions);
            foreach ((TopicPartition partition, Offset start) in partitions.Zip(starts))
                State.CursorOf(partition).MoveTo(start);
        });
    }

    private void SetPaused(TopicPartition[] partitions, bool isPaused) => State.Update(() =>
    {
        foreach (TopicPartition partition in partitions.Where(State.Cursors.ContainsKey))
            State.Cursors[partition].IsPaused = isPaused;
    });
}
