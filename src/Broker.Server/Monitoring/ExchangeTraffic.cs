using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Monitoring;

/// <summary>
/// Counts the messages of each exchange in windows of five seconds, and sums the last complete window of all brokers.
/// It keeps two windows and has no timer, so an idle or deleted exchange costs nothing. Thread-safe, and a
/// publisher takes no lock once its exchange is in the window.
/// </summary>
internal sealed partial class ExchangeTraffic(TimeProvider time)
{
    private const int WindowSeconds = 5;

    public static readonly PeerCall<NoBody, Counts[]> Call = new(
        PeerMethods.ExchangeRates, PeerCodec.Empty, PeerCodec.Json(TrafficJson.Default.CountsArray));

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private Windows _windows = new(long.MinValue, new(), new());

    /// <param name="copies">The number of its destinations.</param>
    public void Count(string host, string exchange, int copies) =>
        Advance().Current.GetOrAdd((host, exchange), static _ => new()).Add(copies);

    /// <summary>This broker's last complete window.</summary>
    public Counts[] Read() =>
    [
        .. Advance().Previous.Select(each => each.Value.Read(each.Key.Host, each.Key.Exchange))
            .OrderBy(at => at.Host, StringComparer.Ordinal).ThenBy(at => at.Exchange, StringComparer.Ordinal),
    ];

    public void Serve(PeerMesh mesh) => mesh.Serve(Call, async (_, _, _) =>
    {
        await Task.Yield();
        return Read();
    });

    /// <summary>The rates by virtual host and exchange. Null unless all running brokers report.</summary>
    public async Task<Func<string, string, ExchangeRates>?> SurveyAsync(
        IClusterView cluster, PeerMesh mesh, CancellationToken token)
    {
        bool isInMinority = cluster.IsInMinority;
        Task<Counts[]?>[] reads =
            [.. cluster.Image.Brokers.Keys.Where(id => id == cluster.Self || cluster.IsAlive(id)).Select(ReadAsync)];
        List<Counts[]?> reports = [];
        foreach (Task<Counts[]?> read in reads)
            reports.Add(await read);
        if (isInMinority || reports.Contains(null))
            return null;

        var counts = reports.SelectMany(report => report!).ToLookup(each => (each.Host, each.Exchange));
        return (host, exchange) => RatesOf(counts[(host, exchange)]);

        async Task<Counts[]?> ReadAsync(BrokerId broker) =>
            broker == cluster.Self ? Read() : (await mesh.SendAsync(broker, Call, default, CallTimeout, token)).Value;
    }

    public static ExchangeRates RatesOf(IEnumerable<Counts> counts) => new(
        (double)counts.Sum(each => each.Published) / WindowSeconds,
        (double)counts.Sum(each => each.Routed) / WindowSeconds,
        (double)counts.Sum(each => each.Unroutable) / WindowSeconds);

    /// <summary>A thread that has read the clock before another one advanced counts in the newer window.</summary>
    private Windows Advance()
    {
        long index = time.GetTimestamp() / (WindowSeconds * time.TimestampFrequency);
        Windows known;
        while ((known = Volatile.Read(ref _windows)).Index < index)
        {
            Windows next = new(index, index == known.Index + 1 ? known.Current : new(), new());
            Interlocked.CompareExchange(ref _windows, next, known);
        }

        return known;
    }

    internal sealed record Counts(string Host, string Exchange, long Published, long Routed, long Unroutable);

    private sealed record Windows(long Index, Window Previous, Window Current);

    private sealed class Window : ConcurrentDictionary<(string Host, string Exchange), Counter>;

    private sealed class Counter
    {
        private long _published;
        private long _routed;
        private long _unroutable;

        public void Add(int copies)
        {
            Interlocked.Increment(ref _published);
            if (copies == 0)
                Interlocked.Increment(ref _unroutable);
            else
                Interlocked.Add(ref _routed, copies);
        }

        public Counts Read(string host, string exchange) => new(
            host, exchange, Volatile.Read(ref _published), Volatile.Read(ref _routed), Volatile.Read(ref _unroutable));
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(Counts[]))]
    private sealed partial class TrafficJson : JsonSerializerContext;
}
