using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration.Live;

public sealed class LiveOptionsTests
{
    private readonly FakeCluster _cluster = new();
    private readonly BrokerOptions _own = TestOptions.With("--log.retention.bytes=5000");
    private readonly LiveOptions _options;

    public LiveOptionsTests() => _options = new LiveOptions(_own);

    private long Now => _options.At(_cluster.Image).Topics.RetentionBytes;

    [Fact]
    public void A_brokers_own_value_goes_before_that_of_all_and_that_before_its_configuration()
    {
        Assert.Equal(5000, Now);
        Set(BrokerId.None, "6000");
        Assert.Equal(6000, Now);
        Set(_own.Id, "7000");
        Assert.Equal(7000, Now);
        Set(new BrokerId(2), "8000");
        Assert.Equal(7000, Now);
        Set(_own.Id, null);
        Assert.Equal(6000, Now);
        Set(BrokerId.None, null);
        Assert.Equal(5000, Now);
    }

    [Fact]
    public void Nothing_is_worked_out_anew_for_an_image_with_the_same_configs()
    {
        Set(BrokerId.None, "6000");
        BrokerOptions before = _options.At(_cluster.Image);
        _cluster.AddTopic("t", 1);
        Assert.Same(before, _options.At(_cluster.Image));
    }

    [Fact]
    public void What_a_newer_version_allowed_and_this_one_does_not_know_is_passed_over()
    {
        _cluster.Apply(new BrokerConfigsChanged(
            BrokerId.None,
            ImmutableSortedDictionary<string, string>.Empty
                .Add("log.retention.bytes", "a lot").Add("num.partitions", "9").Add("from.the.future", "1")
                .Add("message.max.bytes", "6000")));
        BrokerOptions options = _options.At(_cluster.Image);
        Assert.Equal((5000, 1, 6000),
            (options.Topics.RetentionBytes, options.Topics.Partitions, options.Topics.MaxMessageBytes));
    }

    private void Set(BrokerId broker, string? value)
    {
        ImmutableSortedDictionary<string, string> none = ImmutableSortedDictionary<string, string>.Empty;
        _cluster.Apply(new BrokerConfigsChanged(
            broker, value is null ? none : none.Add("log.retention.bytes", value)));
    }
}
