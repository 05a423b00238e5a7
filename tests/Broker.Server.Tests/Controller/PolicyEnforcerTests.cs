using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class PolicyEnforcerTests
{
    private static readonly AclBinding Grant = new("User:alice", AclOperation.All, AclResourceType.Topic, "orders");

    [Fact]
    public void Only_a_change_of_acls_that_can_deny_an_author_checks_the_policies_again() => OneThread.Run(async () =>
    {
        ControllerBench bench = new();
        bench.Group.Lead(ControllerBench.Brokers[0]);
        await bench.RegisterAllAsync();
        ExchangeDeclaration exchange = new("/", "events", ExchangeDeclaration.Topic);
        PolicyDeclaration policy =
            new("/", "p", false, "^events$", Definition: FieldTable.Of(("alternate-exchange", FieldValue.Of("rest"))));
        bench.Group.Commit(exchange);
        foreach (MetadataRecord record in PolicyPlanner.Change(bench.Group.Image, [policy]).Records)
            bench.Group.Commit(record);
        int checks = 0;
        PolicyEnforcer enforcer = bench.EnforcerOf(
            ControllerBench.Brokers[0], ReviewContext.BuiltIn with { MayApply = (_, _) => ++checks > 0 });
        using var stop = new CancellationTokenSource();
        Task running = enforcer.RunAsync(stop.Token);
        AclBinding administrator = Grant with { ResourceType = AclResourceType.Cluster };

        Assert.Equal(1, await ChecksAsync(new([Grant with { Permission = AclPermission.Deny }], [], [])));
        Assert.Equal(0, await ChecksAsync(new([Grant], [], [])));
        Assert.Equal(0, await ChecksAsync(new([], [Grant], [])));
        Assert.Equal(1, await ChecksAsync(new([Grant with { Permission = AclPermission.Deny, Host = "::1" }], [], [])));
        Assert.Equal(1, await ChecksAsync(new([AclBinding.RoleMember("ops", "alice")], [], [])));
        Assert.Equal(1, await ChecksAsync(new([Grant with { ResourceName = "vhost:shop" }], [], [])));
        Assert.Equal(1, await ChecksAsync(new([administrator], [], [])));
        Assert.Equal(1, await ChecksAsync(new([], [administrator], [])));
        stop.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        async Task<int> ChecksAsync(AccessChanged change)
        {
            checks = 0;
            bench.Group.Commit(change);
            enforcer.Changed();
            for (int turn = 0; turn < 20; turn++)
                await Task.Yield();
            return checks;
        }
    });
}
