using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class PeerWaitsTests
{
    private static readonly TopicCreated Old = Created("old");
    private static readonly ClusterImage Image =
        ClusterImage.Empty.Apply([new ClusterCreated(new(Guid.NewGuid()), FeatureLevel.Newest), Old], 1);

    [Fact]
    public void A_change_of_rules_outlasts_the_leases_but_the_configs_of_a_new_queue_replace_none()
    {
        Assert.Equal(PeerWait.None, After(Configs("new"), Created("new")));
        Assert.Equal(PeerWait.Leases, After(Configs("old"), Created("new")));
        Assert.Equal(PeerWait.Leases, After(new QueueDeclaration("/", "old") { Topic = "old", Id = Old.Topic }));
        Assert.Equal(PeerWait.Leases, After(new PolicyDeclaration("/", "p", false)));
        Assert.Equal(PeerWait.Leases, After(new ProtectionChanged("old", IsPrefix: false)));
    }

    [Fact]
    public void A_deletion_or_revocation_waits_for_the_connected_brokers()
    {
        Assert.Equal(PeerWait.Connected, After(new TopicDeleted(Old.Topic), Configs("old")));
        Assert.Equal(PeerWait.Connected, After(new AccessChanged([], [], [])));
        Assert.Equal(PeerWait.None, After(new ExchangeDeclaration("/", "e", "fanout")));
    }

    [Fact]
    public void A_repeated_request_waits_like_a_change_of_rules_and_a_validation_never_waits()
    {
        Decision validation = new([Configs("old")], new(ControllerStatus.Done)) { IsValidation = true };

        Assert.Equal(PeerWait.Leases, After());
        Assert.Equal(PeerWait.None, validation.Reviewed(Image, (_, _) => null).Reply.Wait);
    }

    [Fact]
    public void A_repeated_request_waits_unless_all_its_topics_are_refused()
    {
        TopicAnswer done = new(default, null, "old", Old.Topic, 1, 1);
        TopicAnswer refused = done with { Refusal = new(RefusalReason.InvalidConfig, "no") };

        Assert.Equal((PeerWait.Leases, PeerWait.None), (WaitFor(done, refused), WaitFor(refused)));

        static PeerWait WaitFor(params TopicAnswer[] topics) =>
            PeerWaits.After(Image, new([], new(ControllerStatus.Done) { Topics = [.. topics] }));
    }

    [Fact]
    public void The_response_of_an_old_metadata_leader_gets_the_longest_wait() => Assert.Equal(
        PeerWait.Leases,
        JsonSerializer.Deserialize("""{"Status":0,"Index":7}""", ControllerJson.Default.ControllerReply)!.Wait);

    private static PeerWait After(params MetadataRecord[] records) =>
        new Decision(records, new(ControllerStatus.Done)).Reviewed(Image, (_, _) => null).Reply.Wait;

    private static GroupConfigsChanged Configs(string group) => new(group, ClusterImage.Empty.ConfigsOfGroup(group));

    private static TopicCreated Created(string name) => new(
        Name: name, Topic: new(Guid.NewGuid()), Partitions: [[new BrokerId(1)]],
        Configs: ClusterImage.Empty.ConfigsOfGroup(name));
}
