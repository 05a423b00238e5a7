using Broker.Storage;

namespace Broker.Server.Network.Frames;

/// <summary>A bounded pool of response frames. Thread-safe.</summary>
internal sealed class ResponsePool
{
    private const int MostKept = 512;

    private readonly StripedPool<ResponseFrame> _kept = new(MostKept);

    public ResponseFrame Rent() => _kept.TryTake() ?? new ResponseFrame(this);

    internal void Return(ResponseFrame response)
    {
        if (!_kept.TryAdd(response))
            response.Writer.Dispose();
    }
}
