using System.Diagnostics;
using Broker.Comparison.Wire;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Comparison;

/// <summary>Sends the requests of one sequence to one cluster, under names of its own, and records them.</summary>
/// <param name="versions">Kafka's, for both clusters.</param>
/// <param name="expected">Kafka's responses; null while they are being recorded.</param>
internal sealed class Session(Cluster cluster, ApiVersions versions, IReadOnlyList<Exchange>? expected) : IDisposable
{
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(20);

    private readonly Dictionary<(HostAndPort, string), Connection> _connections = [];
    private readonly Dictionary<Coordinator, HostAndPort> _coordinators = [];
    private readonly List<Call> _calls = [];
    private int _recorded;

    public string Prefix { get; } = $"cmp{Guid.NewGuid():N}"[..15] + "-";

    public MessageText Text => field ??= new(Prefix);

    public BrokerId Node => cluster.Node;

    public Dice Dice { get; set; } = new(0);

    /// <summary>Kafka's response to the next request, or null for Kafka itself.</summary>
    public string? Expected => expected?.ElementAtOrDefault(_recorded + _calls.Count)?.Response;

    /// <summary>Polls until a condition holds.</summary>
    public static async Task UntilAsync(Func<Task<bool>> holds, string condition)
    {
        long start = Stopwatch.GetTimestamp();
        for (int pause = 1; !await holds(); pause = Math.Min(2 * pause, 50))
        {
            if (Stopwatch.GetElapsedTime(start) > SettleTimeout)
                throw new TimeoutException($"timed out until {condition}");
            await Task.Delay(pause);
        }
    }

    public Coordinator Group(string name) => new(Prefix + name, 0);

    /// <summary>A random version within the limits that both clusters have.</summary>
    public short Version(ApiKey api, int min = 0, int max = short.MaxValue) =>
        (short)Dice.Between(Math.Max(min, versions[api].Min), Math.Min(max, versions[api].Max));

    /// <summary>Key 74 has two names, and which one <c>ToString</c> returns changes as keys are added.</summary>
    public static string NameOf(ApiKey api) =>
        api == ApiKey.ListConfigResources ? nameof(ApiKey.ListConfigResources) : $"{api}";

    /// <summary>Sends and records a request; without a version, in a random one that can express it.</summary>
    /// <param name="lane">Names the connection and is the client id, for requests that wait for each other.</param>
    public async Task<T> SendAsync<T>(
        IRequestFor<T> request, Coordinator? to = null, short? version = null, string lane = "client")
        where T : class, IResponse, new()
    {
        (short min, short max) = versions[request.ApiKey];
        short chosen = version ?? Dice.Pick<short>(
        [
            .. Enumerable.Range(min, max - min + 1).Select(each => (short)each)
                .Where(each => Connection.AsSentIn(request, each) is not null),
        ]);
        Call call = new($"{NameOf(request.ApiKey)} {chosen}", Connection.AsSentIn(request, chosen));
        _calls.Add(call);
        call.Response = await RetryAsync(request, to, chosen, lane);
        return call.Response as T ?? new();
    }

    /// <summary>Sends a request without recording it.</summary>
    public async Task<T> QueryAsync<T>(
        IRequestFor<T> request, Coordinator? to = null, short? version = null, string lane = "client")
        where T : class, IResponse, new() =>
        await RetryAsync(request, to, version ?? versions[request.ApiKey].Max, lane) as T ?? new();

    /// <summary>Records an observation that is not a response.</summary>
    /// <param name="explainsLast">It is compared before the last response, which depends on it.</param>
    public void Note(string subject, IRequest request, string observation, bool explainsLast = false) =>
        _calls.Insert(_calls.Count - (explainsLast ? 1 : 0), new($"{subject} -", request) { Response = observation });

    /// <summary>Adds a situation to the last request's text, so that a rule can apply only in it.</summary>
    public void Mark(bool applies, string situation)
    {
        if (applies)
            _calls[^1].Marks += $" <{situation}>";
    }

    /// <summary>Returns the exchanges since the last call. Aliases follow their order, not that of arrival.</summary>
    public Exchange[] TakeExchanges()
    {
        Exchange[] taken =
        [
            .. _calls.Select(each => new Exchange(
                each.Api,
                Text.OfRequest(each.Request) + each.Marks,
                each.Response as string ?? Text.Of(each.Response))),
        ];
        _recorded += taken.Length;
        _calls.Clear();
        return taken;
    }

    public void Disconnect(string lane)
    {
        foreach (var each in _connections.Where(each => each.Key.Item2 == lane))
            each.Value.Dispose();
    }

    public void Dispose()
    {
        foreach (Connection each in _connections.Values)
            each.Dispose();
    }

    // These errors depend on timing, and every client retries them.
    private static bool IsTransient(ErrorCode code) => code is ErrorCode.CoordinatorLoadInProgress
        or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator or ErrorCode.ConcurrentTransactions
        or ErrorCode.NotLeaderOrFollower or ErrorCode.LeaderNotAvailable or ErrorCode.OffsetNotAvailable
        or ErrorCode.NotEnoughReplicas;

    private async Task<IResponse?> RetryAsync(IRequest request, Coordinator? to, short version, string lane)
    {
        IResponse? response = null;
        ErrorCode transient = ErrorCode.None;
        try
        {
            await UntilAsync(TryAsync, $"{request.ApiKey} got a final response");
        }
        catch (TimeoutException) when (transient != ErrorCode.None)
        {
            // The error is the result.
        }

        return response;

        async Task<bool> TryAsync()
        {
            HostAndPort address = to is null ? cluster.Address : await FindAsync(to);
            Connection? connection;
            lock (_connections)
            {
                if (!_connections.TryGetValue((address, lane), out connection))
                    _connections[(address, lane)] = connection = new(address, lane);
            }

            (response, transient) = (await connection.SendAsync(request, version), ErrorCode.None);
            response?.ForEachError(code => transient = IsTransient(code) ? code : transient);
            if (transient == ErrorCode.NotCoordinator && to is not null)
            {
                lock (_coordinators)
                    _coordinators.Remove(to);
            }

            return transient == ErrorCode.None;
        }
    }

    private async Task<HostAndPort> FindAsync(Coordinator to)
    {
        lock (_coordinators)
        {
            if (_coordinators.TryGetValue(to, out HostAndPort known))
                return known;
        }

        FindCoordinatorResponse found = await QueryAsync(
            new FindCoordinatorRequest { Key = to.Key, KeyType = to.Type }, version: 3, lane: $"{Guid.NewGuid()}");
        HostAndPort address = found.ErrorCode == ErrorCode.None ? new(found.Host, found.Port) : cluster.Address;
        lock (_coordinators)
            return _coordinators[to] = address;
    }

    private sealed record Call(string Api, IRequest? Request)
    {
        public object? Response { get; set; }

        public string Marks { get; set; } = "";
    }
}

/// <param name="Type">0 for a group, and 1 for a transactional id.</param>
internal sealed record Coordinator(string Key, sbyte Type);

/// <summary>A request and its response as text.</summary>
/// <param name="Api">The name and the version.</param>
internal sealed record Exchange(string Api, string Request, string Response);
