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

    // Those between two requests of their sessions.
    private readonly List<BrokerFetch> _continuing = [];

    // What the last pass over all cursors was based on; null if another is needed.
    private (ClusterSnapshot Snapshot, long Version, int Brokers)? _planned;
    private long _nextPlan;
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
        if (_planned is { } last && ReferenceEquals(last.Snapshot, snapshot) && last.Version == state.Changes.Version
            && now < _nextPlan)
        {
            Continue(requests, last.Brokers, token);
        }
        else
        {
            PlanAll(requests, snapshot, now, token);
        }

        return options.Clock.GetElapsedTime(now, _nextPlan) + TimeSpan.FromMilliseconds(1);
    }

    private void Continue(List<Func<Task>> requests, int brokers, CancellationToken token)
    {
        for (int i = _continuing.Count - 1; i >= 0; i--)
        {
            BrokerFetch fetch = _continuing[i];
            if (fetch.CountUnread() * brokers >= settings.ReadAhead)
                continue;
            _continuing.RemoveAt(i);
            _inFlight.Add(fetch.Address);
            FetchRequest request = NewRequest();
            fetch.Session.Continue(request, fetch.Snapshot, fetch.Served);
            requests.Add(() => FetchAsync(fetch, request, token));
        }
    }

    private void PlanAll(List<Func<Task>> requests, ClusterSnapshot snapshot, long now, CancellationToken token)
    {
        _continuing.ForEach(static fetch => fetch.End());
        _continuing.Clear();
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

        _planned = (snapshot, state.Changes.Version, byBroker.Count);
        foreach ((HostAndPort address, List<PartitionCursor> cursors) in byBroker)
        {
            if (!cursors.Exists(cursor => IsDue(cursor, now)))
                continue;
            if (BrokerFetch.CountUnread(cursors) * byBroker.Count >= settings.ReadAhead)
                _planned = null;
            else if (_inFlight.Add(address))
                requests.Add(PrepareFetch(address, snapshot, cursors, now, token));
            else if (_interrupted.Add(address))
                requests.Add(() => InterruptAsync(address, token));
        }

        positions.Plan(requests, token);
        if (_results.NeedsMetadata && !_isRefreshing)
        {
            (_results.NeedsMetadata, _isRefreshing) = (false, true);
            requests.Add(() => RefreshAsync(token));
        }

        _nextPlan = state.Cursors.Values.Select(cursor => cursor.NotBefore).Where(time => time > now)
            .Append(now + Deadlines.Ticks(options, IdleCheck)).Min();
    }

    private static bool IsDue(PartitionCursor cursor, long now) => !cursor.IsBusy && cursor.NotBefore <= now;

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

    private FetchRequest NewRequest() => new()
    {
        MaxWaitMs = (int)settings.MaxWait.TotalMilliseconds,
        MinBytes = settings.MinBytes,
        MaxBytes = settings.MaxBytes,
        IsolationLevel = (sbyte)settings.Isolation!,
        RackId = settings.Rack ?? "",
    };

    private Func<Task> PrepareFetch(
        HostAndPort address, ClusterSnapshot snapshot, List<PartitionCursor> cursors, long now, CancellationToken token)
    {
        if (!_sessions.TryGetValue(address, out FetchSession? session))
        {
            foreach (HostAndPort gone in _sessions.Keys.Except(snapshot.Brokers.Values).ToArray())
                _sessions.Remove(gone);
            _sessions[address] = session = new(settings.MaxPartitionBytes);
        }

        var fetch = new BrokerFetch(address, snapshot, session, state.Changes.Version);
        foreach (PartitionCursor cursor in cursors)
            fetch.Add(cursor, IsDue(cursor, now));
        FetchRequest request = NewRequest();
        session.Prepare(request, snapshot, fetch.Parts);
        return () => FetchAsync(fetch, request, token);
    }

    private async Task FetchAsync(BrokerFetch fetch, FetchRequest request, CancellationToken token)
    {
        try
        {
            (FetchResponse response, ResponseBuffer buffer) = await _leaders
                .WaitAsync(fetch.Address, fetch.Parts.Keys, settings.MaxWait, SendAsync, token).ConfigureAwait(false);
            Finish(fetch, () => _results.Apply(fetch, response, buffer));
            buffer.Release();
        }
        catch (Exception e) when (e is UnreachableException or RequestException)
        {
            Finish(fetch, () =>
            {
                fetch.Session.Reset();
                _results.Fail(fetch.Parts.Values, e);
                return false;
            });
        }

        async Task<(FetchResponse, ResponseBuffer)> SendAsync(CancellationToken abandon)
        {
            BrokerConnection connection = await pool.GetAsync(fetch.Address, abandon).ConfigureAwait(false);
            return await connection
                .FetchAsync(request, fetch.Session.UsesNames, options.RequestTimeout + settings.MaxWait, abandon)
                .ConfigureAwait(false);
        }
    }

    // It leaves the cursors' version alone, or the fetches of two brokers would keep ending each other.
    private void Finish(BrokerFetch fetch, Func<bool> apply)
    {
        lock (state.Lock)
        {
            _inFlight.Remove(fetch.Address);
            bool wasInterrupted = _interrupted.Remove(fetch.Address);
            bool continues = apply() && !wasInterrupted
                && fetch.CanContinue(metadata.Current, state.Changes, options.Clock.GetTimestamp());
            if (continues)
            {
                _continuing.Add(fetch);
            }
            else
            {
                fetch.End();
                _planned = null;
            }

            if (!continues || fetch.Served.Count > 0)
                state.Notify();
        }

        state.FetchSignal.Set();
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
