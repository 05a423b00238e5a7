using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Server.Tests.Discarding;

internal static class OpenGate
{
    public static DiscardGate Of(BrokerOptions options, TimeProvider time) => new(
        () => ClusterImage.Empty, new(options), () => true, new(time, NullLogger.Instance), time);
}
