using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Tests.Support;

internal sealed class OtherRegistries(Func<string, Claim[]> claims) : IConsumerPeers
{
    public (BrokerId Id, ProcessIncarnation Process)[] Running => [];

    public Task<long[]?> QueryIdleMsAsync(BrokerId broker, string[] queues, CancellationToken stop) =>
        throw new NotSupportedException();

    public Task<QueueReceiver[]> FindAsync(string group) => throw new NotSupportedException();

    public Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query) => throw new NotSupportedException();

    public Task<Claim[]?> DescribeAsync(string group) => Task.FromResult<Claim[]?>(claims(group));
}
