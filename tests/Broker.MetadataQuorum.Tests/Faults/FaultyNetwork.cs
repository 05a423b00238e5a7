using System.Collections.Concurrent;

namespace Broker.MetadataQuorum.Tests;

/// <summary>
/// A network in memory, in real time. A link has a direction: cutting it silences every connection that one broker has
/// opened to the other, as a firewall rule does, and delivers the held bytes when it heals.
/// </summary>
internal sealed class FaultyNetwork
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<int, FaultyChannel> _channels = new();
    private readonly ConcurrentDictionary<(int From, int To), bool> _cut = new();

    public TimeSpan RoundTrip { get; set; }

    /// <summary>If set, only the voter connections of this broker have that round trip.</summary>
    public int? Distant { get; set; }

    /// <summary>The time to open a connection. Calls use a session that is open already.</summary>
    public TimeSpan Setup { get; set; }

    /// <summary>Whether a call goes through a third broker if the direct link is cut, as in the peer mesh.</summary>
    public bool Relays { get; set; } = true;

    /// <summary>Given the responding broker, DotNext's request and the response, whether that is lost.</summary>
    public Func<int, byte[], ReadOnlyMemory<byte>, bool>? LosesResponse { get; set; }

    /// <summary>A broker that sends no heartbeats, as when one of its loops stalls.</summary>
    public int? WithholdsHeartbeats { get; set; }

    public IEnumerable<FaultyChannel> Channels => _channels.Values;

    public void Attach(int broker, FaultyChannel channel) => _channels[broker] = channel;

    public FaultyChannel? Find(int broker) =>
        _channels.GetValueOrDefault(broker) is { IsServing: true } channel ? channel : null;

    public TimeSpan RoundTripOf(int from, int to) =>
        Distant is null || Distant == from || Distant == to ? RoundTrip : TimeSpan.Zero;

    public bool IsCut(int from, int to) => _cut.ContainsKey((from, to));

    public void Cut(int from, int to) => _cut[(from, to)] = true;

    public void Heal(int from, int to) => _cut.TryRemove((from, to), out _);

    public void HealAll() => _cut.Clear();

    /// <summary>The number of links that a call crosses; 0 if there is no route.</summary>
    public int HopsOf(int from, int to) => !IsCut(from, to) ? 1
        : Relays && _channels.Keys.Any(
            via => via != from && via != to && Find(via) is not null && !IsCut(from, via) && !IsCut(via, to)) ? 2
        : 0;

    public async Task UntilHealedAsync(int from, int to, CancellationToken cancellation)
    {
        while (IsCut(from, to))
            await Task.Delay(Poll, cancellation);
    }

    public override string ToString() =>
        $"round trip {RoundTrip.TotalMilliseconds} ms, setup {Setup.TotalMilliseconds} ms, cut "
        + string.Join(' ', _cut.Keys.Order().Select(link => $"{link.From}>{link.To}"));
}
