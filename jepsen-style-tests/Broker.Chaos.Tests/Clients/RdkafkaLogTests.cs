using Broker.Chaos.Harness.Clients;
using Confluent.Kafka;
using Xunit;

namespace Broker.Chaos.Tests.Clients;

public sealed class RdkafkaLogTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void A_message_is_logged_while_its_client_is_still_being_built()
    {
        ProducerConfig config = new() { ClientId = "early", Debug = "broker" };

        new ProducerBuilder<Null, Null>(config).SetLogHandler(RdkafkaLog.ToFile(_file)).Build().Dispose();

        Assert.Matches(@"Z early#producer-\d+ .* initialized", File.ReadAllText(_file));
    }
}
