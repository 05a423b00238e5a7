namespace Broker.Client.Connections;

/// <summary>
/// The timeout of a handshake, which restarts after each step. TCP, TLS, ApiVersions and SCRAM need at least six round
/// trips. With one timeout for all, every attempt to reach a slow broker would fail, and add to its load.
/// </summary>
internal sealed class HandshakeTimeout : IDisposable
{
    private readonly TimeSpan _perStep;
    private readonly CancellationTokenSource _source;
    private readonly CancellationTokenRegistration _link;

    public HandshakeTimeout(TimeSpan perStep, TimeProvider clock, CancellationToken token)
    {
        _perStep = perStep;
        _source = new(perStep, clock);
        _link = token.UnsafeRegister(_ => _source.Cancel(), null);
    }

    public CancellationToken Token => _source.Token;

    public void Restart() => _source.CancelAfter(_perStep);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
