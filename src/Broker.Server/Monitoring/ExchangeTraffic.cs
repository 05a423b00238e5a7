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
        Advance().Current.Of(host, exchange).Add(1, copies, copies == 0 ? 1 : 0);

    /// <summary>This broker's last complete window.</summary>
    public Counts[] Read() => Advance().Previous.Read();

    public void Serve(PeerMesh mesh) => mesh.Serve(Call, async (_, _, _) =>
    {
        await Task.Yield();
        return Read();
    });

    /// <summary>The rates by virtual host and exchange. Null unless all running brokers report.</summary>
    public async Task<Func<string, string, ExchangeRates>?> SurveyAsync(
        IClusterView cluster, PeerMesh mesh, CancellationToken token)
    {
        Task<Counts[]?>[] reads =
            [.. cluster.Image.Brokers.Keys.Where(id => id == cluster.Self || cluster.IsAlive(id)).Select(ReadAsync)];
        Window sum = new();
        bool isComplete = !cluster.IsInMinority;
        foreach (Task<Counts[]?> read in reads)
        {
            Counts[]? report = await read;
            isComplete &= report is not null;
            foreach (Counts each in report ?? [])
                sum.Of(each.Host, each.Exchange).Add(each.Published, each.Routed, each.Unroutable);
        }

        return isComplete ? (host, exchange) => sum.Of(host, exchange).Read(host, exchange).ToRates() : null;

        async Task<Counts[]?> ReadAsync(BrokerId broker) =>
            broker == cluster.Self ? Read() : (await mesh.SendAsync(broker, Call, default, CallTimeout, token)).Value;
    }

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

    internal sealed record Counts(string Host, string Exchange)
    {
        public long Published { get; set; }

        public long Routed { get; set; }

        public long Unroutable { get; set; }

        public ExchangeRates ToRates() =>
            new((double)Published / WindowSeconds, (double)Routed / WindowSeconds, (double)Unroutable / WindowSeconds);
    }

    private sealed record Windows(long Index, Window Previous, Window Current);

    private sealed class Window
    {
        private readonly ConcurrentDictionary<(string Host, string Exchange), Counter> _exchanges = [];

        public Counter Of(string host, string exchange) => _exchanges.GetOrAdd((host, exchange), static _ => new());

        public Counts[] Read() =>
        [
            .. _exchanges.Select(each => each.Value.Read(each.Key.Host, each.Key.Exchange))
                .OrderBy(at => at.Host, StringComparer.Ordinal).ThenBy(at => at.Exchange, StringComparer.Ordinal),
        ];
    }

    private sealed class Counter
    {
        private long _published;
        private long _routed;
        private long _unroutable;

        public void Add(long published, long routed, long unroutable)
        {
            Interlocked.Add(ref _published, published);
            Interlocked.Add(ref _routed, routed);
            if (unroutable > 0)
                Interlocked.Add(ref _unroutable, unroutable);
        }

        public Counts Read(string host, string exchange) => new(host, exchange)
        {
            Published = Volatile.Read(ref _published),
            Routed = Volatile.Read(ref _routed),
            Unroutable = Volatile.Read(ref _unroutable),
        };
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(Counts[]))]
    private sealed partial class TrafficJson : JsonSerializerContext;
}
