using Broker.Model;
using Broker.Protocol.Admin;
using Broker.Server.Messaging;

namespace Broker.Amqp.Tests.Support;

internal sealed class OtherRegistries(Func<string, Claim[]> claims) : IConsumerPeers
{
    public Task<QueueReceiver[]> FindAsync(string group) => throw new NotSupportedException();

    public Task<StallReport?> QueryStallsAsync(BrokerId broker, StallQuery query) => throw new NotSupportedException();

    public Task<Claim[]?> DescribeAsync(string group) => Task.FromResult<Claim[]?>(claims(group));
}
