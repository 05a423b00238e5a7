using Broker.Server.Configuration;
using Broker.Storage;

namespace Broker.Server.Http;

/// <summary>The configured limits of the HTTP API, lowered to fit the heap and file descriptors.</summary>
internal sealed class HttpApiLimits(HttpApiOptions options, ResourceLimits resources, int maxConnections)
{
    private const int HeapPerAdmin = 16 << 20;

    public int MaxRequestBytes => HeapShare.HttpRequest.Of(resources, options.MaxRequestBytes);

    /// <summary>For request bodies, their decoded forms, and the records of responses.</summary>
    public MemoryBudget Memory { get; } = HeapShare.HttpBodies.NewBudget(resources);

    /// <summary>Not counting those that wait for records.</summary>
    public int MaxConcurrentRequests => options.MaxConcurrentRequests;

    public int MaxWaiting => Math.Min(
        options.MaxWaitingRequests,
        resources.HttpWaitingConnectionsBeside(maxConnections) + (resources.HttpConnections / 2));

    /// <summary>One user always leaves an eighth of the slots to other users.</summary>
    public int MaxWaitingPerUser => Math.Min(options.MaxWaitingRequestsPerUser, MaxWaiting - (MaxWaiting / 8));

    /// <summary>An administrative request may hold a tunnel to every broker, and their responses.</summary>
    public int MaxAdminRequests(int brokers)
    {
        long fitting = Math.Min(resources.HeapBytes / HeapPerAdmin, resources.Descriptors / 32 / Math.Max(brokers, 1));
        return (int)Math.Min(options.MaxConcurrentRequests, Math.Max(fitting, 8));
    }
}
