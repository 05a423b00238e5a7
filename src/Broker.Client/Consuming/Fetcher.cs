using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Consuming;

/// <summary>
/// Keeps one fetch in flight to each broker that serves assigned partitions, until the read-ahead limit is reached.
/// Its fields are guarded by the consumer state's lock.
/// </summary>
internal sealed class Fetcher(
    ClientOptions options,
    ConsumerOptions settings,
    ConnectionPool pool,
    MetadataCache metadata,
    ConsumerState state,
    PositionResolver positions)
{
    private static readonly TimeSpan IdleCheck = TimeSpan.FromSeconds(1);

    private readonly LeaderWatch _leaders = new(options, pool, metadata);
    private readonly FetchResults _results = new(options, settings, metadata, state);
    private readonly HashSet<HostAndPort> _inFlight = [];
    private readonly HashSet<HostAndPort> _interrupted = [];
    private readonly Dictionary<HostAndPort, FetchSession> _sessions = [];
    private bool _isRefreshing;

    public async Task RunAsync(CancellationToken token)
    {
        try
        {
            List<Func<Task>> requests = [];
            while (true)
            {
                TimeSpan wait;
                lock (state.Lock)
                    wait = Plan(requests, token);
                requests.ForEach(request => _ = RunAsync(request, token));
                requests.Clear();
                await state.FetchSignal.WaitAsync(wait, token).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            Stop(e, token);
        }
    }

    private async Task RunAsync(Func<Task> request, CancellationToken token)
    {
        try
        {
            await request().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Stop(e, token);
        }
    }

    private void Stop(Exception cause, CancellationToken token)
    {
        if (!token.IsCancellationRequested)
            state.Update(() => state.FatalError ??= cause);
    }

    /// <summary>Collects the requests that are due, and returns how long to wait for the next one.</summary>
    private TimeSpan Plan(List<Func<Task>> requests, CancellationToken token)
    {
        long now = options.Clock.GetTimestamp();
        ClusterSnapshot snapshot = metadata.Current;
        Dictionary<HostAndPort, List<PartitionCursor>> byBroker = [];
        LimitPausedBuffers();
        foreach (PartitionCursor cursor in state.Cursors.Values)
        {
            if (!cursor.HasPosition || !cursor.IsReadable || cursor.Error is not null)
                continue;
            if (_results.Route(cursor, snapshot, now) is not { } address)
                continue;
            if (!byBroker.TryGetValue(address, out List<PartitionCursor>? cursors))
                byBroker.Add(address, cursors = []);
            cursors.Add(cursor);
        }

        foreach ((HostAndPort address, List<PartitionCursor> cursors) in byBroker)
        {
            int unread = cursors.SelectMany(cursor => cursor.Buffered).DistinctBy(fetched => fetched.Buffer).Count();
            cursors.RemoveAll(cursor => cursor.IsBusy || cursor.NotBefore > now);
            if (cursors.Count == 0 || unread * byBroker.Count >= settings.ReadAhead)
                continue;
            if (_inFlight.Add(address))
                requests.Add(PrepareFetch(address, snapshot, cursors, token));
            else if (_interrupted.Add(address))
                requests.Add(() => InterruptAsync(address, token));
        }

        positions.Plan(requests, token);
        if (_results.NeedsMetadata && !_isRefreshing)
        {
            (_results.NeedsMetadata, _isRefreshing) = (false, true);
            requests.Add(() => RefreshAsync(token));
        }

        long next = state.Cursors.Values.Select(cursor => cursor.NotBefore).Where(time => time > now)
            .Append(now + Deadlines.Ticks(options, IdleCheck)).Min();
        return options.Clock.GetElapsedTime(now, next) + TimeSpan.FromMilliseconds(1);
    }

    /// <summary>Paused partitions keep their records, so that resuming is cheap, but only up to a limit.</summary>
    private void LimitPausedBuffers()
    {
        HashSet<ResponseBuffer?>? kept = null;
        foreach (PartitionCursor cursor in state.Cursors.Values)
        {
            if (cursor.IsReadable || cursor.Buffered.Count == 0)
                continue;
            (kept ??= []).UnionWith(cursor.Buffered.Select(fetched => fetched.Buffer));
            if (kept.Count > 2L * settings.ReadAhead && cursor.Undecodable is null)
                cursor.DropBuffer();
        }
    }

    private Func<Task> PrepareFetch(
        HostAndPort address, ClusterSnapshot snapshot, List<PartitionCursor> cursors, CancellationToken token)
    {
        FetchRequest request = new()
        {
            MaxWaitMs = (int)settings.MaxWait.TotalMilliseconds,
            MinBytes = settings.MinBytes,
            MaxBytes = settings.MaxBytes,
            IsolationLevel = (sbyte)settings.Isolation!,
            RackId = settings.Rack ?? "",
        };
        Dictionary<TopicPartition, CursorRequest> sent = new(cursors.Count);
        foreach (PartitionCursor cursor in cursors)
        {
            cursor.TriedEpoch = snapshot.LeaderOf(cursor.Partition)!.Value.Epoch;
            sent.Add(cursor.Partition, CursorRequest.Begin(cursor));
        }

        if (!_sessions.TryGetValue(address, out FetchSession? session))
        {
            foreach (HostAndPort gone in _sessions.Keys.Except(snapshot.Brokers.Values).ToArray())
                _sessions.Remove(gone);
            _sessions[address] = session = new(settings.MaxPartitionBytes);
        }

        session.Prepare(request, snapshot, sent);
        return () => FetchAsync(address, snapshot, session, request, sent, token);
    }

    private async Task FetchAsync(
        HostAndPort address,
        ClusterSnapshot snapshot,
        FetchSession session,
        FetchRequest request,
        Dictionary<TopicPartition, CursorRequest> sent,
        CancellationToken token)
    {
        try
        {
            for (bool repeats = true; repeats;)
            {
                (FetchResponse response, ResponseBuffer buffer) = await _leaders
                    .WaitAsync(address, sent.Keys, settings.MaxWait, SendAsync, token).ConfigureAwait(false);
                lock (state.Lock)
                    repeats = response.Responses.Count == 0 && IsUnchanged() && session.TryRepeat(request, response);
                if (!repeats)
                    Finish(() => _results.Apply(session, response, buffer, sent));
                buffer.Release();
            }
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            Finish(() =>
            {
                session.Reset();
                _results.Fail(sent.Values, e);
            });
        }

        // An idle consumer then polls again without planning all of its partitions.
        bool IsUnchanged() => ReferenceEquals(metadata.Current, snapshot) && !_interrupted.Contains(address)
            && sent.Values.All(static each =>
                each is { IsCurrent: true, Cursor: { IsReadable: true, Error: null, PreferredReplica: null } });

        async Task<(FetchResponse, ResponseBuffer)> SendAsync(CancellationToken abandon)
        {
            BrokerConnection connection = await pool.GetAsync(address, abandon).ConfigureAwait(false);
            return await connection.FetchAsync(request, options.RequestTimeout + settings.MaxWait, abandon)
                .ConfigureAwait(false);
        }

        void Finish(Action apply) => state.Update(() =>
        {
            _inFlight.Remove(address);
            _interrupted.Remove(address);
            foreach (CursorRequest each in sent.Values.Where(each => each.IsCurrent))
                each.Cursor.IsBusy = false;
            apply();
        });
    }

    /// <summary>
    /// Ends a long poll that lacks a partition which is now due. Our broker responds to a fetch as soon as another kind
    /// of request follows it; Apache Kafka waits out the poll.
    /// </summary>
    private async Task InterruptAsync(HostAndPort address, CancellationToken token)
    {
        try
        {
            BrokerConnection connection = await pool.GetAsync(address, token).ConfigureAwait(false);
            await connection.PingAsync(options.RequestTimeout + settings.MaxWait, token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            // The fetch fails too, and is retried.
        }
    }

    private async Task RefreshAsync(CancellationToken token)
    {
        try
        {
            await metadata.RefreshAsync(state.Partitions().Select(partition => partition.Topic), token)
                .ConfigureAwait(false);
        }
        catch (UnreachableException)
        {
            // The next failed attempt asks again.
        }
        finally
        {
            state.Update(() => _isRefreshing = false);
        }
    }
}

/// <summary>A cursor's part in a request. The result is discarded if the cursor has moved or gone meanwhile.</summary>
internal readonly record struct CursorRequest(PartitionCursor Cursor, int Version)
{
    public bool IsCurrent => Cursor.Version == Version;

    public static CursorRequest Begin(PartitionCursor cursor)
    {
        cursor.IsBusy = true;
        return new CursorRequest(cursor, cursor.Version);
    }
}
