using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Http;

/// <summary>The configured limits of the HTTP API, lowered to fit the heap and file descriptors.</summary>
internal sealed class HttpApiLimits(HttpApiOptions options, ResourceLimits resources)
{
    private const int HeapPerRequest = 16 << 20;

    public int MaxRequestBytes => resources.Share(96, options.MaxRequestBytes);

    /// <summary>For request bodies, their decoded forms, and the records of responses.</summary>
    public MemoryBudget Memory { get; } = new(resources.Share(16, 256 << 20));

    /// <summary>A request may hold a connection to every broker.</summary>
    public int MaxConcurrentRequests(int brokers)
    {
        long fitting =
            Math.Min(resources.HeapBytes / HeapPerRequest, resources.Descriptors / 32 / Math.Max(brokers, 1));
        return (int)Math.Min(options.MaxConcurrentRequests, Math.Max(fitting, 8));
    }
}
