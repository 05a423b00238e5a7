using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Groups;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Node;
using Broker.Server.Services;
using Broker.Server.Tests.Handlers.Departing;
using Broker.Server.Tests.Network;
using Broker.Server.Tests.Security;
using Broker.Server.Tests.Transactions;
using Broker.Server.Timing;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Ending;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Handlers;

/// <summary>
/// All handlers over a fake cluster: a request goes in as bytes of a version and its response comes out of bytes.
/// </summary>
internal sealed class HandlerBench : IDisposable
{
    private readonly ClientSession _session;
    private int _correlation = 100;

    public HandlerBench(params string[] arguments)
        : this(FeatureLevel.Newest, arguments)
    {
    }

    public HandlerBench(int level, params string[] arguments)
        : this(level, TimeProvider.System, arguments)
    {
    }

    public HandlerBench(int level, TimeProvider time, params string[] arguments)
        : this(level, time, TestOptions.With(arguments))
    {
    }

    private HandlerBench(int level, TimeProvider time, BrokerOptions options)
    {
        Cluster = new FakeCluster(level);
        Controller.Commit = Cluster.Apply;
        Deadlines = new Deadlines(time);
        Services = new NodeServices
        {
            LiveOptions = new LiveOptions(options),
            Cluster = Cluster,
            Controller = Controller,
            Elections = Elections,
            Partitions = Partitions,
            Groups = new GroupCoordinators(Cluster, new GroupResources
            {
                Offsets = options.Offsets,
                Groups = options.Groups,
                Image = () => Cluster.Image,
                Deadlines = Deadlines,
                NewId = new MemberIds(default).Next,
                Logger = NullLogger.Instance,
            }),
            Transactions = new TransactionCoordinators(Cluster, new TransactionResources
            {
                WriteTimeout = TimeSpan.FromSeconds(5),
                Deadlines = Deadlines,
                NextProducerId = Controller.NextProducerIdAsync,
                Markers = new MarkerWriter(Cluster, Markers, Markers.WriteLocallyAsync, TimeProvider.System),
                Logger = NullLogger.Instance,
            }),
            Voters = Voters,
            DiskSpace = () => new DiskSpace(1000, 400),
            Deadlines = Deadlines,
            Ids = new RandomIds(new Random(7)),
            Loggers = Audit,
        };
        Shutdown = new ControlledShutdown(new ShutdownOptions(), time);
        Dispatcher = HandlerTable.Create(Services, Shutdown, Others, Meter);
        _session = new ClientSession(
            Dispatcher, new ClientIdentity("client", "test"), new SessionLimits(10, 1 << 20), NullLogger.Instance);
    }

    /// <summary>Limits the partitions in a produce or fetch request.</summary>
    public static HandlerBench WithMaxPartitions(int count)
    {
        BrokerOptions options = TestOptions.With();
        RequestLimits limits = options.Requests with { MaxPartitions = count };
        return new(FeatureLevel.Newest, TimeProvider.System, options with { Requests = limits });
    }

    public FakeCluster Cluster { get; }

    public FakeController Controller { get; } = new();

    public FakeElections Elections { get; } = new();

    public FakeVoters Voters { get; } = new();

    public FakePartitions Partitions { get; } = new();

    public FakeMarkers Markers { get; } = new();

    public FakeOtherBrokers Others { get; } = new();

    public NodeServices Services { get; }

    public ControlledShutdown Shutdown { get; }

    public AuditLines Audit { get; } = new();

    public Meter Meter { get; } = new("Broker.Server");

    public Deadlines Deadlines { get; }

    public ApiDispatcher Dispatcher { get; }

    public ClientSession Session => _session;

    public async Task<TResponse> AskAsync<TResponse>(IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new() =>
        (await TryAskAsync(request, version))!;

    /// <summary>Null where no response is sent.</summary>
    public async Task<TResponse?> TryAskAsync<TResponse>(IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        int correlation = _correlation++;
        RequestFrame frame = FrameOf(request, version, correlation);
        ResponseFrame? response = await Dispatcher.HandleAsync(_session, frame);
        Assert.Throws<ObjectDisposedException>(frame.Release);
        if (response is null)
            return null;

        TResponse read = Read<TResponse>(response, version, correlation);
        response.Release();
        return read;
    }

    public static RequestFrame FrameOf(IRequest request, short version, int correlation)
    {
        using var writer = new ProtocolWriter();
        Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, correlation, "bench"), request);
        return RequestFrame.Of(writer.ToArray().AsSpan(4));
    }

    public static TResponse Read<TResponse>(ResponseFrame frame, short version, int correlation)
        where TResponse : class, IResponse, new()
    {
        byte[] bytes = frame.Writer.ToArray();
        Assert.Equal(bytes.Length - 4, BinaryPrimitives.ReadInt32BigEndian(bytes));
        var reader = new ProtocolReader(bytes.AsMemory(4));
        var response = new TResponse();
        Assert.Equal(correlation, ResponseHeader.Read(ref reader, ApiCatalogue.Of(response.ApiKey), version));
        response.Read(ref reader, version);
        reader.ExpectEnd();
        return response;
    }

    public void Dispose()
    {
        _session.Dispose();
        Deadlines.Dispose();
        Meter.Dispose();
    }
}
