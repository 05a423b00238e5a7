using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Replication;
using Broker.Server.Controller;

namespace Broker.Server.Monitoring;

/// <summary>
/// Counts the messages of each exchange in windows of five seconds, and sums the last complete window of all brokers.
/// It keeps two windows and has no timer, so an idle or deleted exchange costs nothing. Thread-safe.
/// </summary>
internal sealed partial class ExchangeTraffic(TimeProvider time)
{
    private const int WindowSeconds = 5;

    public static readonly PeerCall<NoBody, Counts[]> Call = new(
        PeerMethods.ExchangeRates, PeerCodec.Empty, PeerCodec.Json(TrafficJson.Default.CountsArray))
    {
        RequiredLevel = FeatureLevel.Operations,
    };

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Window _current = new();
    private Window _previous = new();
    private long _index;

    /// <param name="copies">The number of its destinations.</param>
    public void Count(string host, string exchange, int copies)
    {
        lock (_gate)
        {
            Advance();
            _current.Of(host, exchange).Add(1, copies, copies == 0 ? 1 : 0);
        }
    }

    /// <summary>This broker's last complete window.</summary>
    public Counts[] Read()
    {
        lock (_gate)
        {
            Advance();
            return [.. _previous.All];
        }
    }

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

        return isComplete ? (host, exchange) => sum.Of(host, exchange).ToRates() : null;

        async Task<Counts[]?> ReadAsync(BrokerId broker) =>
            broker == cluster.Self ? Read() : (await mesh.SendAsync(broker, Call, default, CallTimeout, token)).Value;
    }

    private void Advance()
    {
        long index = time.GetTimestamp() / (WindowSeconds * time.TimestampFrequency);
        if (index != _index)
            (_previous, _current, _index) = (index == _index + 1 ? _current : new(), new(), index);
    }

    internal sealed record Counts(string Host, string Exchange)
    {
        public long Published { get; set; }

        public long Routed { get; set; }

        public long Unroutable { get; set; }

        public void Add(long published, long routed, long unroutable) =>
            (Published, Routed, Unroutable) = (Published + published, Routed + routed, Unroutable + unroutable);

        public ExchangeRates ToRates() =>
            new((double)Published / WindowSeconds, (double)Routed / WindowSeconds, (double)Unroutable / WindowSeconds);
    }

    private sealed class Window
    {
        private readonly Dictionary<string, Dictionary<string, Counts>> _hosts = [];

        public IEnumerable<Counts> All => _hosts.Values.SelectMany(exchanges => exchanges.Values);

        public Counts Of(string host, string exchange)
        {
            if (!_hosts.TryGetValue(host, out Dictionary<string, Counts>? exchanges))
                _hosts[host] = exchanges = [];
            return exchanges.GetValueOrDefault(exchange) ?? (exchanges[exchange] = new(host, exchange));
        }
    }

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
    [JsonSerializable(typeof(Counts[]))]
    private sealed partial class TrafficJson : JsonSerializerContext;
}
