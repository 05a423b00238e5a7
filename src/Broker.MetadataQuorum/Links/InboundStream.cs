using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Carries another voter's requests. The peer may be silent between two requests, but not within one: DotNext reads a
/// request's entries under the lock that votes and heartbeats need.
/// </summary>
internal sealed class InboundStream(Stream inner, BrokerId peer, TimeSpan timeout, TimeProvider time)
    : VoterStream(inner, timeout / 4, time)
{
    private readonly TimeProvider _time = time;
    private readonly TimeSpan _timeout = timeout;
    private bool _isReceiving;
    private long _lastUsed = time.GetTimestamp();

    public BrokerId Peer => peer;

    public long LastUsed => Volatile.Read(ref _lastUsed);

    protected override bool ExpectsData => _isReceiving;

    protected override void OnRead(ReadOnlySpan<byte> bytes)
    {
        _isReceiving = true;
        Volatile.Write(ref _lastUsed, _time.GetTimestamp());
    }

    protected override void OnWrite(ReadOnlySpan<byte> bytes) => _isReceiving = false;

    protected override bool Abandons(TimeSpan waited) => waited >= _timeout;
}
