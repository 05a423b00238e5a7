using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Tiering.Backups;
using Xunit;

namespace Broker.Tiering.Tests.Backups;

/// <summary>Broker 1 leads the only partition; brokers 2 and 3 follow.</summary>
public sealed class BackupRoundTests : IBackupCluster
{
    private static readonly PartitionId Orders = new(new TopicId(new Guid(1, 0, 0, new byte[8])), 0);
    private static readonly ImmutableArray<BrokerId> Brokers = [new(1), new(2), new(3)];

    private readonly List<(int Broker, string Step)> _calls = [];
    private Func<int, BackupRequest, BackupResponse?> _override = (_, _) => null;
    private bool _omitsTiered;

    private ClusterImage _image = ClusterImage.Empty.Apply(
        [
            new ClusterCreated(new ClusterId(Orders.Topic.Value), FeatureLevel.Floor),
            .. Brokers.Select(id => new BrokerRegistered(id, default, default, new("127.0.0.1", 1), [], null, 1, 9)),
            new TopicCreated(Orders.Topic, "orders", [Brokers], ImmutableSortedDictionary<string, string>.Empty),
        ],
        1);

    [Fact]
    public async Task Every_broker_finishes_a_step_before_any_begins_the_next()
    {
        BackupPoint point = await RunAsync();

        string[] steps = ["Begin", "Pause", "Offsets", "Queues", "Records", "Resume", "Schemas", "Terms"];
        Assert.Equal(
            [.. steps.SelectMany(step => new[] { step, step, step }), "Upload", "End", "End", "End"],
            _calls.Select(call => call.Step));
        Assert.Equal([Orders], point.Partitions.Keys);
    }

    [Fact]
    public async Task A_follower_that_fails_a_step_is_not_called_again_until_the_end()
    {
        _override = (broker, request) => broker == 3 && request.Step == BackupStep.Pause ? new() { Error = "x" } : null;

        await RunAsync();

        Assert.Equal(["Begin", "Pause", "End"], _calls.Where(call => call.Broker == 3).Select(call => call.Step));
    }

    [Fact]
    public async Task A_leaderless_partition_fails_the_round_before_it_pauses_transactions()
    {
        _override = (_, request) => request.Step == BackupStep.Begin ? new() : null;

        Assert.Contains("1 partition", (await Assert.ThrowsAsync<BackupException>(RunAsync)).Message);
        Assert.Equal(["Begin", "End"], _calls.Select(call => call.Step).Distinct());
    }

    [Theory]
    [InlineData("Cut")]
    [InlineData("Terms")]
    public async Task A_partition_without_a_confirmed_leader_keeps_its_previous_cut(string silent)
    {
        BackupPoint complete = await RunAsync() with { Number = 7, Time = DateTimeOffset.UnixEpoch.AddDays(1) };
        _override = (_, request) => $"{request.Step}" == silent ? new() : null;
        await Assert.ThrowsAsync<BackupException>(() => RunAfterAsync(complete));

        BackupPoint first = await RunAfterAsync(complete, mayCarry: true);
        BackupPoint second = await RunAfterAsync(PointCodec.Decode(PointCodec.Encode(first), ""), mayCarry: true);

        Assert.Same(complete.Partitions[Orders], first.Partitions[Orders]);
        Assert.Equal([KeyValuePair.Create(Orders, complete.Time)], second.Carried);
        Assert.Equal(7, second.LastComplete);

        _override = (_, _) => null;
        BackupPoint recovered = await RunAfterAsync(second, mayCarry: true);
        Assert.Empty(recovered.Carried);
        Assert.Null(recovered.LastComplete);
    }

    [Theory]
    [InlineData("__transaction_state")]
    [InlineData("__schema_registry")]
    public async Task A_leaderless_internal_partition_makes_the_points_unproven_instead_of_stopping_them(string name)
    {
        (BackupPoint complete, ClusterImage healthy) = (await RunAsync() with { Number = 7 }, _image);
        var topic = new TopicId(new Guid(2, 0, 0, new byte[8]));
        _image = _image.Apply([new TopicCreated(topic, name, [Brokers], _image.Topics["orders"].Configs)], 2);
        await Assert.ThrowsAsync<BackupException>(() => RunAfterAsync(complete, mayCarry: true));

        BackupPoint point = await RunUnprovenAsync(await RunUnprovenAsync(complete));
        Assert.Equal((true, 7), (point.IsUnproven, point.LastComplete));
        Assert.Equal([Orders], point.Partitions.Keys);

        _image = healthy;
        Assert.True(await RunUnprovenAsync(point) is { IsComplete: true, LastComplete: null });

        async Task<BackupPoint> RunUnprovenAsync(BackupPoint previous)
        {
            var request = new BackupRequest(Guid.Empty, 8, 0, default) { MayCarry = true };
            var round = new BackupRound(this, request, previous, TimeProvider.System) { MayBeUnproven = true };
            return PointCodec.Decode(PointCodec.Encode(await round.RunAsync(CancellationToken.None)), "")!;
        }
    }

    [Fact]
    public async Task A_failed_upload_fails_the_round_with_the_brokers_reason()
    {
        _override = (_, request) => request.Step == BackupStep.Upload ? new() { Error = "No bucket." } : null;

        Assert.Equal("Broker 1: No bucket.", (await Assert.ThrowsAsync<BackupException>(RunAsync)).Message);
    }

    [Fact]
    public async Task A_partition_that_was_not_uploaded_fails_the_round_unless_its_topic_is_gone()
    {
        _override = (_, request) => request.Step == BackupStep.Upload ? new() : null;
        await Assert.ThrowsAsync<BackupException>(RunAsync);

        _override = (_, request) =>
        {
            if (request.Step != BackupStep.Upload)
                return null;
            _image = _image.Apply([new TopicDeleted(Orders.Topic)], 2);
            return new();
        };
        BackupPoint point = await RunAsync();
        Assert.Empty(point.Partitions);
        Assert.Empty(point.DecodeImage().Topics);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_point_never_omits_the_tiered_records_of_a_topic_that_it_lists_as_untiered(bool isUnchanged)
    {
        var untiered = ImmutableSortedDictionary<string, string>.Empty;
        _image = _image.Apply(
            [new TopicConfigsChanged(Orders.Topic, untiered.Add("remote.storage.enable", "true"))], 2);
        _omitsTiered = true;
        BackupPoint previous = await RunAsync();

        _override = (broker, request) =>
        {
            if (broker == 1 && request.Step == BackupStep.Resume)
                _image = _image.Apply([new TopicConfigsChanged(Orders.Topic, untiered)], 3);
            return isUnchanged && request.Step == BackupStep.Upload ? new() { Unchanged = [Orders] } : null;
        };
        BackupException refused = await Assert.ThrowsAsync<BackupException>(() => RunAfterAsync(previous));
        Assert.Contains("turned off for 'orders'", refused.Message);

        _override = (_, _) => null;
        _omitsTiered = false;
        Assert.False((await RunAfterAsync(previous)).Partitions[Orders].OmitsTiered);
    }

    Task<ClusterImage> IBackupCluster.ReadImageAsync(CancellationToken cancellation) => Task.FromResult(_image);

    Task<BackupResponse> IBackupCluster.CallAsync(
        BrokerId broker, BackupRequest request, CancellationToken cancellation)
    {
        request = BackupRequest.Decode(request.Encode());
        _calls.Add((broker.Value, request.Step == BackupStep.Cut ? $"{request.Stage}" : $"{request.Step}"));
        var report = new ReplicaReport(broker, Orders, new Term(1), Configuration.Of(VoterSet.Of(Brokers.AsSpan())));
        var backup = new PartitionBackup
        {
            Id = Orders,
            First = new(1),
            Last = new(0),
            LastTerm = Term.Zero,
            EndOffset = Offset.Zero,
            OmitsTiered = _omitsTiered,
        };
        BackupResponse response = _override(broker.Value, request) ?? (broker.Value, request.Step, request.Stage) switch
        {
            (1, BackupStep.Begin, _) or (1, BackupStep.Cut, CutStage.Records) => new() { Reports = [report] },
            (_, BackupStep.Terms, _) => new() { Reports = [report with { Members = null }] },
            (1, BackupStep.Upload, _) => new() { Uploaded = [backup] },
            _ => new BackupResponse(),
        };
        return Task.FromResult(BackupResponse.Decode(response.Encode()).From(broker));
    }

    private Task<BackupPoint> RunAsync() => RunAfterAsync(null);

    private Task<BackupPoint> RunAfterAsync(BackupPoint? previous, bool mayCarry = false) =>
        new BackupRound(this, new(Guid.Empty, 1, 0, default) { MayCarry = mayCarry }, previous, TimeProvider.System)
            .RunAsync(TestContext.Current.CancellationToken);
}
