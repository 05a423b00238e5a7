using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Programs.Traffic;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

public sealed class ProgramTrafficTests : ProxyFixture
{
    [Fact]
    public async Task A_held_request_arrives_unchanged_after_its_release()
    {
        byte[] frame = Write(1);
        using (Trap trap = Traffic.Hold(Moment.Output))
        {
            await Client.WriteAsync(frame, Token);
            Assert.NotNull(await trap.WaitAsync(Limit, Token));
        }

        Assert.Equal(frame, await Frames.ReadAsync(Server, Token));
    }

    [Fact]
    public async Task The_held_request_of_a_killed_instance_never_arrives()
    {
        using (Trap trap = Traffic.Hold(Moment.Output))
        {
            await Client.WriteAsync(Write(1), Token);
            Traffic.Disconnect((await trap.WaitAsync(Limit, Token))!.Instance);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => Frames.ReadAsync(Server, Token));
    }

    [Fact]
    public async Task A_rejected_write_does_not_reach_the_broker_and_keeps_its_place_among_the_responses()
    {
        await Client.WriteAsync(Write(1), Token);
        RequestHeader first = Frames.ParseRequest(await Frames.ReadAsync(Server, Token)).Header;
        Traffic.OnOutput = RejectedWrite.Reject;
        await Client.WriteAsync(Write(2), Token);
        RequestHeader second = Frames.ParseRequest(await Frames.ReadAsync(Server, Token)).Header;
        Assert.Equal(ApiKey.ApiVersions, second.ApiKey);

        await Server.WriteAsync(Frames.Of(first, new ProduceResponse()), Token);
        await Server.WriteAsync(Frames.Of(second, new ApiVersionsResponse()), Token);

        Assert.Equal(1, Frames.CorrelationIdOf(await Frames.ReadAsync(Client, Token)));
        var rejection = (ProduceResponse)Frames.ParseResponse(await Frames.ReadAsync(Client, Token), first);
        Assert.Equal(ErrorCode.NotEnoughReplicas, rejection.Responses.Single().PartitionResponses.Single().ErrorCode);
    }

    [Fact]
    public async Task The_runs_own_clients_are_neither_held_nor_taken_for_the_program()
    {
        using Trap trap = Traffic.Hold(Moment.Output);
        byte[] frame = Write(1, NodeCluster.ClientId);

        await Client.WriteAsync(frame, Token);

        Assert.Equal(frame, await Frames.ReadAsync(Server, Token));
        Assert.Null(Traffic.Active);
    }

    [Fact]
    public async Task Frames_without_a_header_pass_in_both_directions()
    {
        (byte[] token, byte[] empty) = ([0, 0, 0, 3, 0, 0, 7], [0, 0, 0, 0]);

        await Client.WriteAsync(token, Token);
        await Server.WriteAsync(empty, Token);

        Assert.Equal(token, await Frames.ReadAsync(Server, Token));
        Assert.Equal(empty, await Frames.ReadAsync(Client, Token));
    }

    [Fact]
    public async Task An_interruption_closes_the_programs_connections()
    {
        await PassAsync(Client, Write(1));

        using IDisposable interruption = Traffic.Interrupt();

        await Assert.ThrowsAnyAsync<IOException>(() => ReadAsync(Client, 1));
    }

    [Fact]
    public async Task A_trap_acts_once_and_only_for_its_instance()
    {
        List<string> caught = [];
        using Trap trap = Traffic.Hold(Moment.Commit, isOnce: true, held => caught.Add(held.Name), instance: 2);

        await Traffic.PassAsync(new(1, "other", Moment.Commit), Token);
        Task first = Traffic.PassAsync(new(2, "first", Moment.Commit), Token);
        await Traffic.PassAsync(new(2, "second", Moment.Commit), Token);

        Assert.False(first.IsCompleted);
        Assert.Equal(["first"], caught);
    }

    [Theory]
    [InlineData("broker-dotnet", "rdkafka", "Sdk")]
    [InlineData("confluent-kafka-python", "billing", "Librdkafka")]
    [InlineData("other", "rdkafka", "Unknown")]
    [InlineData("", "aiokafka-producer-1", "Aiokafka")]
    [InlineData("", "billing", "Unknown")]
    public async Task A_client_is_known_by_its_software_name_or_else_its_id(string software, string id, string library)
    {
        ClientLibrary? seen = null;
        Traffic.OnOutput = write => seen = write.Library;

        await PassAsync(Client, Frames.Of(
            RequestHeader.For(ApiKey.ApiVersions, 3, 1, id), new ApiVersionsRequest { ClientSoftwareName = software }));
        await PassAsync(Server, [0, 0, 0, 6, 0, 0, 0, 1, 0, 35]);
        await PassAsync(Client, Write(2, id));

        Assert.Equal((library, library), ($"{seen}", $"{Traffic.Usage.Identify(id, software: null)}"));
        Assert.Equal(["out"], Traffic.Usage.Targets);
    }

    private static byte[] Write(int correlationId, string clientId = "service") => Frames.Of(
        RequestHeader.For(ApiKey.Produce, 9, correlationId, clientId),
        new ProduceRequest { Acks = -1, TopicData = { new() { Name = "out", PartitionData = { new() } } } });
}
