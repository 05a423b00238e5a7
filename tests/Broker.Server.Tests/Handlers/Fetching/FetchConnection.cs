using Broker.Protocol.Messages;
using Broker.Server.Handlers;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>A connection to a fetch handler that has the bench's partitions, and a given session cache.</summary>
internal sealed class FetchConnection : IDisposable
{
    private readonly ApiDispatcher _dispatcher;

    public FetchConnection(HandlerBench bench, FetchSessionCache sessions)
    {
        NodeServices services = bench.Services;
        var handler = new FetchHandler(
            services.FetchService,
            sessions,
            services.Finder,
            new FetchEncoding(new LeaderHints(services.Finder, bench.Cluster.Self, services.Time)),
            bench.Shutdown,
            new RefreshErrors(bench.Cluster, services.Time),
            services.Options.Requests);
        _dispatcher = new ApiDispatcher(
            [handler],
            bench.Dispatcher.Buffers,
            services.ResponseMemory,
            bench.Deadlines,
            key => new ApiMetrics(bench.Meter, bench.Cluster.Self, key));
        Session = new ClientSession(_dispatcher, bench.Session.Client, new(10, 1 << 20), NullLogger.Instance)
        {
            Software = "librdkafka 2.16.0",
        };
    }

    public ClientSession Session { get; }

    /// <param name="partitions">The budget of all sessions.</param>
    public static FetchSessionCache NewCache(int partitions)
    {
        int lastId = 0;
        return new(10, TimeSpan.FromHours(1), TimeProvider.System, () => ++lastId) { MaxPartitions = partitions };
    }

    /// <summary>Returns the response, both decoded and as it was sent.</summary>
    public async Task<(FetchResponse Response, byte[] Bytes)> FetchAsync(FetchRequest request, short version)
    {
        ResponseFrame frame = (await _dispatcher.HandleAsync(Session, HandlerBench.FrameOf(request, version, 1)))!;
        (FetchResponse, byte[]) result = (HandlerBench.Read<FetchResponse>(frame, version, 1), frame.Writer.ToArray());
        frame.Release();
        return result;
    }

    /// <summary>The bytes that the broker allocates for a fetch that does not wait.</summary>
    public async Task<long> MeasureAsync(FetchRequest request, short version)
    {
        RequestFrame frame = HandlerBench.FrameOf(request, version, 1);
        long before = GC.GetAllocatedBytesForCurrentThread();
        (await _dispatcher.HandleAsync(Session, frame))!.Release();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    public void Dispose()
    {
        Session.End();
        Session.Dispose();
    }
}
