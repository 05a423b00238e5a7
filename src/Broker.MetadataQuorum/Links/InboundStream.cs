using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Carries another voter's requests. The peer may be silent between two requests, but not within one: DotNext reads a
/// request's entries under the lock that votes and heartbeats need. Pings get their response here, on the thread that
/// receives them, while DotNext waits for a request.
/// </summary>
internal sealed class InboundStream(Stream inner, BrokerId peer, TimeSpan timeout, QuorumEnvironment environment)
    : VoterStream(inner, timeout / 4, environment.Time)
{
    private readonly TimeSpan _timeout = timeout;
    private bool _isReceiving;
    private long _lastUsed = environment.Time.GetTimestamp();

    public BrokerId Peer => peer;

    public long LastUsed => Volatile.Read(ref _lastUsed);

    protected override bool ExpectsData => _isReceiving;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isReceiving
            ? base.ReadAsync(buffer, cancellationToken)
            : new(environment.StartOnNetwork(() => SkipPingsAsync(buffer, cancellationToken)));

    protected override void OnRead(ReadOnlySpan<byte> bytes)
    {
        _isReceiving = true;
        Volatile.Write(ref _lastUsed, environment.Time.GetTimestamp());
    }

    protected override void OnWrite(ReadOnlySpan<byte> bytes) => _isReceiving = false;

    protected override bool Abandons(TimeSpan waited) => waited >= _timeout;

    private async Task<int> SkipPingsAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        while (true)
        {
            int count = await base.ReadAsync(buffer, cancellation);
            if (!buffer.Span[..count].SequenceEqual(VoterWire.Ping.Span))
                return count;
            await WriteAsync(VoterWire.Pong, cancellation);
            await FlushAsync(cancellation);
        }
    }
}
