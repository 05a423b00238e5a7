using Broker.Chaos.Network;
using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>
/// A consumer that joins the program's groups and commits nothing. It causes a real rebalance without a second copy of
/// the program, which may have a fixed port, file or transactional id.
/// </summary>
internal sealed class ExtraMember : IAsyncDisposable
{
    public const string ClientId = "chaos-extra-member";

    private readonly CancellationTokenSource _leave = new();
    private readonly BrokerClient _client;
    private readonly Task _running;
    private int _partitions;

    public ExtraMember(ClientOptions connection, ProgramSessions sessions)
    {
        _client = BrokerClient.Create(connection with { ClientId = ClientId });
        _running = Task.WhenAll(sessions.Groups.Select(group => RunAsync(
            group, sessions.FirstJoinOf(group) is null ? RebalanceProtocol.Consumer : RebalanceProtocol.Classic)));
    }

    /// <summary>The number of partitions that it has taken from the program.</summary>
    public int Partitions => Volatile.Read(ref _partitions);

    /// <summary>
    /// Forwards one of its connections. A classic group admits only members that share an assignor, so its JoinGroup
    /// requests get the program's assignors and subscription.
    /// </summary>
    public static Task ForwardAsync(
        ProxiedConnection connection, byte[] first, ProgramSessions sessions, CancellationToken token)
    {
        return ProxiedConnection.UntilEitherEndsAsync(
            ForwardRequestsAsync(), connection.Server.CopyToAsync(connection.Client, token));

        async Task ForwardRequestsAsync()
        {
            for (byte[] frame = first; ; frame = await Frames.ReadAsync(connection.Client, token))
            {
                if (Frames.ParseRequest(frame) is (var header, JoinGroupRequest join)
                    && sessions.FirstJoinOf(join.GroupId) is { } original)
                {
                    join.Protocols.Clear();
                    foreach (var protocol in original.Protocols)
                        join.Protocols.Add(new() { Name = protocol.Name, Metadata = protocol.Metadata });
                    frame = Frames.Of(header, join);
                }

                await connection.Server.WriteAsync(frame, token);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _leave.CancelAsync();
        await _running;
        await _client.DisposeAsync();
        _leave.Dispose();
    }

    private async Task RunAsync(string group, RebalanceProtocol protocol)
    {
        try
        {
            string[] topics =
            [
                .. (await _client.Groups.DescribeAsync(group, _leave.Token)).Members
                    .SelectMany(member => member.Assigned ?? []).Select(partition => partition.Topic).Distinct(),
            ];
            if (topics.Length == 0)
                return;
            await using var consumer = _client.CreateConsumer<byte[], byte[]>(
                new() { GroupId = group, Protocol = protocol, AutoCommit = false });
            consumer.Rebalance = new()
            {
                OnAssigned = (partitions, _) => Task.FromResult(Interlocked.Add(ref _partitions, partitions.Count)),
            };
            consumer.Subscribe(topics);
            await consumer.ReadAsync(_leave.Token).LongCountAsync(_leave.Token);
        }
        catch (Exception failure)
            when (failure is RequestException or ProtocolException or UnreachableException or IOException
                or OperationCanceledException)
        {
            // It has left. If it could not join, the fault has no effect, which the report shows.
        }
    }
}
