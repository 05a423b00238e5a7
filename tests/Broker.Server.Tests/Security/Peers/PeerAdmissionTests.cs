using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Security.Peers;

/// <summary>Broker 1 of a SASL cluster without a peer secret. Brokers 1 to 3 are its voters.</summary>
public sealed class PeerAdmissionTests
{
    private static readonly ClusterId Cluster = new(new Guid("11111111-1111-4111-8111-111111111111"));

    private readonly PeerAdmission _admission;
    private PeerIdentity? _session;

    public PeerAdmissionTests()
    {
        BrokerOptions options = SecuredMesh.Load(SecuredMesh.Password + "pw");
        _admission = new(options, new(options.Security, TimeProvider.System, NullLogger.Instance), _ => _session);
    }

    [Fact]
    public void Voters_bootstrap_without_credentials_and_other_brokers_need_them()
    {
        Assert.Null(_admission.Admit(NewDisk(1), NewDisk(2), PeerProof.None));
        Assert.NotNull(_admission.Admit(NewDisk(1), NewDisk(4), PeerProof.Unverified));
        Assert.Null(_admission.Admit(NewDisk(1), NewDisk(4), PeerProof.Verified));
    }

    [Theory]
    [InlineData(PeerProof.None, PeerProof.None, true)]
    [InlineData(PeerProof.Unverified, PeerProof.None, false)]
    [InlineData(PeerProof.Unverified, PeerProof.Unverified, true)]
    [InlineData(PeerProof.Verified, PeerProof.Unverified, false)]
    [InlineData(PeerProof.Verified, PeerProof.Verified, true)]
    internal void A_new_disk_must_show_as_much_as_the_old_one(PeerProof before, PeerProof now, bool expected)
    {
        Register(1, 2, 3, 4);
        Assert.True(Admits(Original(4), before));

        Assert.Equal(expected, Admits(NewDisk(3), now));
        Assert.Equal(expected, Admits(NewDisk(4), now));
        Assert.True(Admits(Original(4), PeerProof.None));
    }

    [Fact]
    public void The_id_of_a_running_broker_cannot_be_taken()
    {
        Register(1, 2, 3);
        Assert.False(Admits(NewDisk(1), PeerProof.Unverified));
        _session = Original(2);
        Assert.False(Admits(NewDisk(2), PeerProof.Unverified));
    }

    [Fact]
    public void An_empty_disk_without_credentials_waits_until_the_metadata_is_loaded()
    {
        Assert.True(Admits(Original(2), PeerProof.None));
        Assert.False(Admits(NewDisk(3), PeerProof.None));
        Register(1, 2, 3);
        Assert.True(Admits(NewDisk(3), PeerProof.None));
    }

    [Fact]
    public void A_member_that_the_local_image_lacks_is_known_through_a_peer_until_it_is_unregistered()
    {
        Register(1, 2, 3);
        Assert.False(Admits(Original(4), PeerProof.None));
        _admission.Relay(new BrokerId(4));
        Assert.True(Admits(Original(4), PeerProof.None));

        Register(1, 2, 3, 4);
        Register(1, 2, 3);
        Assert.False(Admits(Original(4), PeerProof.None));
    }

    private static PeerIdentity Original(int id) => Identity(Cluster, id, new Random(id));

    private static PeerIdentity NewDisk(int id) => Identity(ClusterId.Empty, id, new Random(100 + id));

    private static PeerIdentity Identity(ClusterId cluster, int id, Random random) =>
        new(cluster, new BrokerId(id), Incarnation.New(random), ProcessIncarnation.New(random));

    private bool Admits(PeerIdentity peer, PeerProof proof) => _admission.Admit(Original(1), peer, proof) is null;

    private void Register(params int[] ids) => _admission.Follow(
        (ClusterImage.Empty with { ClusterId = Cluster, Level = FeatureLevel.Newest }).Apply(
            [.. ids.Select(Original).Select(each => new BrokerRegistered(
                each.Broker, each.Incarnation, each.Process, new("a", 1), [], null, 1, FeatureLevel.Newest))],
            index: 1));
}
