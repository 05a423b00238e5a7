using System.Reflection;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;
using Broker.Server.Configuration;
using Broker.Server.Handlers;
using Broker.Server.Handlers.Configs;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Groups;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Broker.Server.Node;
using Broker.Server.Services.Configs;
using Broker.Server.Services.Listings;
using Xunit;

namespace Broker.Server.Tests.Handlers.Dispatch;

/// <summary>The memory of the responses that grow with the cluster, in a heap of 128 MiB.</summary>
public sealed class ApiListingsTests : IDisposable
{
    private const int Topics = 2000;

    private static readonly string[] ListingOperations =
    [
        "CanStop", "CheckHealth", "DescribeDiagnostics", "DescribeDrain", "DescribePasswords", "DescribeReplicas",
        "DescribeReplication", "DescribeVisibility", "ListAccessDependencies", "ListBackups", "ListConnections",
        "ListDefinitions", "ListLags", "ListProtections", "ListQueues", "ListTeams", "ListTopicCopies",
        "ListTopicRestores", "PeekJobs", "PlanTopicRestore", "ReviewChanges",
    ];

    private readonly HandlerBench _bench = new();
    private readonly MessageBuffers _buffers;
    private readonly ApiDispatcher _dispatcher;

    public ApiListingsTests()
    {
        NodeServices services = _bench.Services;
        _buffers = new MessageBuffers(new ResourceLimits(128 << 20, 1024), services.ListingSizes, services.Time);
        _dispatcher = new ApiDispatcher(
            [
                new DescribeConfigsHandler(services.ConfigService),
                new MetadataHandler(services.MetadataService, services.Cluster, services.Authorizer, services.Time),
                new DescribeLogDirsHandler(services.LogDirService),
                new DescribeGroupsHandler(services.GroupService, services.Authorizer),
                new OffsetFetchHandler(services.OffsetService, services.Cluster),
                new AdminHandler(services.Admin, services.Authorizer),
            ],
            _buffers,
            services.ResponseMemory,
            _bench.Deadlines,
            key => new ApiMetrics(_bench.Meter, default, key));
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void Every_API_is_classified() => Assert.DoesNotContain(
        Enum.GetValues<ApiKey>(),
        api => ApiListings.Of(api) == Listed.Cluster
            && Enumerable.Range(0, 20).Any(version => _bench.Dispatcher.Objection((short)api, (short)version) is null));

    [Fact]
    public void Every_admin_operation_is_classified()
    {
        IEnumerable<string> operations =
            from type in typeof(AdminOperation<,>).Assembly.GetTypes()
            from property in type.GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            where property.PropertyType.IsGenericType
                && property.PropertyType.GetGenericTypeDefinition() == typeof(AdminOperation<,>)
            select (string)property.PropertyType.GetProperty("Name")!.GetValue(property.GetValue(null))!;

        // Add a new operation to this test if its response grows with the cluster, and otherwise to ApiListings.
        Assert.Equal(ListingOperations, operations.Where(ApiListings.IsListing).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task The_configs_of_many_topics_take_a_fraction_of_their_encoded_size()
    {
        DescribeConfigsRequest request = ConfigsOf(AddTopics());
        RequestFrame frame = HandlerBench.FrameOf(request, 4, 1);

        long before = GC.GetAllocatedBytesForCurrentThread();
        ValueTask<ResponseFrame?> handling = _dispatcher.HandleAsync(_bench.Session, frame);
        long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(handling.IsCompleted);
        ResponseFrame response = (await handling)!;

        Assert.InRange(response.Length, Topics * 5000, int.MaxValue);
        Assert.InRange(allocated, 1, Topics * 3000);
        Assert.InRange(_buffers.Listings.Used, Topics * 50, Topics * 1000);
        DescribeConfigsResponse read = HandlerBench.Read<DescribeConfigsResponse>(response, 4, 1);
        Assert.Equal(
            Enumerable.Range(0, Topics).Select(RetentionOf),
            read.Results.Select(topic => topic.Configs.Single(each => each.Name == "retention.ms").Value));
        Assert.Single(read.Results.DistinctBy(topic => string.Join(' ', topic.Configs.Select(each => each.Name))));
        response.Release();
        Assert.Equal((0, 0), (_buffers.Listings.Used, _buffers.Memory.Budget.Used));
    }

    [Fact]
    public async Task A_broker_that_is_named_many_times_is_described_from_one_copy()
    {
        DescribeConfigsRequest request = ConfigsOf(Enumerable.Repeat("1", 2000), ConfigResource.Broker);

        ResponseFrame response = await SendAsync(request, 4);

        Assert.InRange(response.Length, 50 << 20, int.MaxValue);
        Assert.InRange(_buffers.Listings.Used, 1, 2 << 20);
        response.Release();
    }

    [Fact]
    public async Task Large_listings_wait_for_a_stalled_reader_and_small_requests_do_not()
    {
        string[] topics = AddTopics();
        Listing stalled = await FillAsync(_buffers.Listings);
        Task<ResponseFrame>[] large =
        [
            SendAsync(ConfigsOf(topics), 4),
            SendAsync(new MetadataRequest { Topics = null }, 12),
            SendAsync(new DescribeLogDirsRequest { Topics = null }, 4),
        ];

        (await SendAsync(new MetadataRequest { Topics = [new() { Name = topics[0] }] }, 12)).Release();
        (await SendAsync(ConfigsOf(topics[..10]), 4)).Release();

        Assert.DoesNotContain(large, each => each.IsCompleted);
        Assert.True(_dispatcher.IsLowOnMemory && _dispatcher.AllowsPipelining);
        Assert.InRange(_buffers.Memory.Budget.Used, 0, MessageMemory.SmallBytes);
        stalled.Dispose();
        ResponseFrame[] responses = await Task.WhenAll(large);
        Assert.Equal(Topics, HandlerBench.Read<DescribeConfigsResponse>(responses[0], 4, 1).Results.Count);
        Assert.Equal(Topics, HandlerBench.Read<MetadataResponse>(responses[1], 12, 1).Topics.Count);
        Array.ForEach(responses, each => each.Release());
        Assert.Equal((0, 0), (_buffers.Listings.Used, _buffers.Memory.Budget.Used));
    }

    [Fact]
    public async Task Only_admin_operations_that_list_wait_and_they_hold_no_memory_of_the_Kafka_APIs()
    {
        _bench.Services.Admin.Open();
        Listing stalled = await FillAsync(_buffers.AdminListings);

        Task<ResponseFrame> listing = SendAsync(new AdminRequest { Operation = "ListDefinitions" }, 0);
        (await SendAsync(new AdminRequest { Operation = "SendReply" }, 0)).Release();

        Assert.Equal((false, true, 0), (listing.IsCompleted, _dispatcher.IsLowOnMemory, _buffers.Listings.Used));
        stalled.Dispose();
        (await listing).Release();
        Assert.Equal(0, _buffers.AdminListings.Used);
    }

    [Fact]
    public async Task A_group_that_is_named_many_times_is_described_once()
    {
        var describe = new DescribeGroupsRequest();
        var offsets = new OffsetFetchRequest();
        for (int i = 0; i < 1000; i++)
        {
            describe.Groups.Add("g");
            offsets.Groups.Add(new() { GroupId = "g", Topics = null });
        }

        Assert.Single((await _bench.AskAsync(describe, 5)).Groups);
        Assert.Single((await _bench.AskAsync(offsets, 8)).Groups);
    }

    [Fact]
    public async Task A_request_that_repeats_a_partition_beyond_the_heap_is_refused_with_the_remedy()
    {
        var request = new OffsetFetchRequest { GroupId = "g", Topics = [new() { Name = "t" }] };
        request.Topics[0].PartitionIndexes.AddRange(new int[1_000_000]);

        ClientLostException refusal = await Assert.ThrowsAsync<ClientLostException>(() => SendAsync(request, 7));

        Assert.Contains("Name fewer resources", refusal.Message);
        Assert.Equal((0, 0), (_buffers.Listings.Used, _buffers.Memory.Budget.Used));
    }

    private static string RetentionOf(int topic) => $"{1000 + (topic % 7)}";

    private static DescribeConfigsRequest ConfigsOf(IEnumerable<string> names, sbyte type = ConfigResource.Topic)
    {
        var request = new DescribeConfigsRequest { IncludeSynonyms = true, IncludeDocumentation = true };
        foreach (string name in names)
            request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        return request;
    }

    /// <summary>A response that uses all the memory, and that its client does not read.</summary>
    private static async Task<Listing> FillAsync(ListingMemory memory)
    {
        var listing = new Listing(memory, Token);
        await listing.AddAsync(memory.Capacity);
        listing.Finish(memory.Capacity);
        return listing;
    }

    private string[] AddTopics() => [.. Enumerable.Range(0, Topics)
        .Select(i => _bench.Cluster.AddTopic($"topic-{i}", 1, ("retention.ms", RetentionOf(i))).Name)];

    private async Task<ResponseFrame> SendAsync(IRequest request, short version) =>
        (await _dispatcher.HandleAsync(_bench.Session, HandlerBench.FrameOf(request, version, 1)))!;
}
