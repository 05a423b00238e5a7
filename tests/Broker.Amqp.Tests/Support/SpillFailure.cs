using Broker.Server.Queues.Transient;
using Broker.Testing;

namespace Broker.Amqp.Tests.Support;

internal static class SpillFailure
{
    /// <summary>Leaves transient queues only their memory: a file takes the name of their directory.</summary>
    public static void Inject(TestBroker broker) =>
        File.WriteAllText(Path.Combine(broker.Options.DataDirectory, SpillFiles.DirectoryName), "");
}
