using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traffic;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

/// <summary>Each test plays both the program and the broker, with the proxy between them.</summary>
public sealed class ProgramTrafficTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly ProgramTraffic _traffic = new(_ => Task.FromResult(1), () => 0);
    private readonly CancellationTokenSource _timeout = new(Limit);
    private readonly ProxyListeners _proxy = new();
    private Stream _program = Stream.Null;
    private Stream _broker = Stream.Null;

    private CancellationToken Token => _timeout.Token;

    public async ValueTask InitializeAsync()
    {
        using TcpListener broker = new(IPAddress.Loopback, 0);
        broker.Start();
        Stream upstream = await ConnectAsync(((IPEndPoint)broker.LocalEndpoint).Port);
        _broker = (await broker.AcceptTcpClientAsync(Token)).GetStream();
        _program = await ConnectAsync(_proxy.Listen(async (caller, closing) =>
        {
            await using (upstream)
                await _traffic.ForwardAsync(new(caller.GetStream(), upstream, default, () => false), closing);
        }).Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _program.DisposeAsync();
        await _broker.DisposeAsync();
        _timeout.Dispose();
    }

    [Fact]
    public async Task A_held_request_arrives_unchanged_after_its_release()
    {
        byte[] frame = Write(1);
        using (Trap trap = _traffic.Hold(Moment.Output))
        {
            await _program.WriteAsync(frame, Token);
            Assert.NotNull(await trap.WaitAsync(Limit, Token));
        }

        Assert.Equal(frame, await Frames.ReadAsync(_broker, Token));
    }

    [Fact]
    public async Task The_held_request_of_a_killed_instance_never_arrives()
    {
        using (Trap trap = _traffic.Hold(Moment.Output))
        {
            await _program.WriteAsync(Write(1), Token);
            _traffic.Disconnect((await trap.WaitAsync(Limit, Token))!.Instance);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => Frames.ReadAsync(_broker, Token));
    }

    [Fact]
    public async Task A_rejected_write_does_not_reach_the_broker_and_keeps_its_place_among_the_responses()
    {
        await _program.WriteAsync(Write(1), Token);
        RequestHeader first = Frames.ParseRequest(await Frames.ReadAsync(_broker, Token)).Header;
        _traffic.OnOutput = RejectedWrite.Reject;
        await _program.WriteAsync(Write(2), Token);
        RequestHeader second = Frames.ParseRequest(await Frames.ReadAsync(_broker, Token)).Header;
        Assert.Equal(ApiKey.ApiVersions, second.ApiKey);

        await _broker.WriteAsync(Frames.Of(first, new ProduceResponse()), Token);
        await _broker.WriteAsync(Frames.Of(second, new ApiVersionsResponse()), Token);

        Assert.Equal(1, Frames.CorrelationIdOf(await Frames.ReadAsync(_program, Token)));
        var rejection = (ProduceResponse)Frames.ParseResponse(await Frames.ReadAsync(_program, Token), first);
        Assert.Equal(ErrorCode.NotEnoughReplicas, rejection.Responses.Single().PartitionResponses.Single().ErrorCode);
    }

    [Fact]
    public async Task The_runs_own_clients_are_neither_held_nor_taken_for_the_program()
    {
        using Trap trap = _traffic.Hold(Moment.Output);
        byte[] frame = Write(1, NodeCluster.ClientId);

        await _program.WriteAsync(frame, Token);

        Assert.Equal(frame, await Frames.ReadAsync(_broker, Token));
        Assert.Null(_traffic.Active);
    }

    [Fact]
    public async Task Frames_without_a_header_pass_in_both_directions()
    {
        (byte[] token, byte[] empty) = ([0, 0, 0, 3, 0, 0, 7], [0, 0, 0, 0]);

        await _program.WriteAsync(token, Token);
        await _broker.WriteAsync(empty, Token);

        Assert.Equal(token, await Frames.ReadAsync(_broker, Token));
        Assert.Equal(empty, await Frames.ReadAsync(_program, Token));
    }

    private static byte[] Write(int correlationId, string clientId = "service") => Frames.Of(
        RequestHeader.For(ApiKey.Produce, 9, correlationId, clientId),
        new ProduceRequest { Acks = -1, TopicData = { new() { Name = "out", PartitionData = { new() } } } });

    private async Task<Stream> ConnectAsync(int port)
    {
        TcpClient client = new();
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        return client.GetStream();
    }
}
