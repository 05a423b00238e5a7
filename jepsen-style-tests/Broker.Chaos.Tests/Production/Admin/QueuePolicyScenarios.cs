using System.Net;
using Broker.Chaos.Harness.Production;
using Broker.Protocol.Admin;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Chaos.Tests.Production.Admin.QueueScenarios;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class QueuePolicyScenarios
{
    public static async Task QueuePoliciesAsync(AdminScenario run)
    {
        string name = run.Name;
        Grant[] toConfigure = [Group(name, AlterConfigs), Topic(name, AlterConfigs)];
        await run.CliAsync($"queue create {name} -p {Partitions} --max-length {Records / Partitions}", ToCreate(name));
        await run.FillAsync();
        await ExpectBacklogAsync(run, Records);
        Assert.Contains("POLICY_VIOLATION", (await Assert.ThrowsAsync<HttpRequestException>(run.FillAsync)).Message);

        await run.HttpAsync($"PATCH queues/{name}", new { maxLength = 1, overflow = "drop-oldest" }, toConfigure);
        await ExpectBacklogAsync(run, Partitions);
        await run.CliAsync($"queue configure {name} --ttl 1ms", Group(name, AlterConfigs));
        await ExpectDeadLettersAsync(run);

        QueuePolicies expiry = new() { UnusedExpiryMs = 1000 };
        Grant[] toExpire = [Topic(name, AlterConfigs), .. ToDelete(name)];
        await run.RunAsync(QueueOperations.Configure, new(name, expiry.ToConfigs()), toExpire);
        await ExpectDeletedAsync(run);
    }

    public static async Task ExclusiveConsumerAsync(AdminScenario run)
    {
        await StartSoleConsumerAsync(run, isExclusive: true);
        HttpRequestException refusal = await Assert.ThrowsAsync<HttpRequestException>(() => ReceiveAsync(run, false));
        Assert.Equal(HttpStatusCode.Conflict, refusal.StatusCode);
        await run.Root.Queues.DeleteAsync(run.Name, force: true, Token);
    }

    public static async Task SingleActiveConsumerAsync(AdminScenario run)
    {
        await StartSoleConsumerAsync(run, isExclusive: false);
        Assert.Equal(0, await ReceiveAsync(run, isExclusive: false));
        await run.Root.Queues.DeleteAsync(run.Name, force: true, Token);
    }

    /// <summary>It keeps its place as long as the lock of its one job.</summary>
    private static async Task StartSoleConsumerAsync(AdminScenario run, bool isExclusive)
    {
        string name = run.Name;
        var configs = Config("share.record.lock.duration.ms", "600000");
        await run.HttpAsync(
            "POST queues", new { name, partitions = Partitions, singleActiveConsumer = !isExclusive, configs },
            ToCreate(name));
        await run.FillAsync();
        await ExpectAsync(1, () => ReceiveAsync(run, isExclusive));
        QueueUsage usage = await run.RunAsync(QueueOperations.DescribeUsage, new(name), Group(name, Describe));
        Assert.Equal(isExclusive, usage.ActiveConsumer?.IsExclusive);
    }

    // Each call is a new user, and so another consumer.
    private static async Task<int> ReceiveAsync(AdminScenario run, bool isExclusive)
    {
        var request = new { consumer = "worker", exclusive = isExclusive, waitMs = 1000 };
        return (await run.HttpAsync($"POST queues/{run.Name}/receive", request, ToWork(run.Name)))["records"]!
            .AsArray().Count;
    }
}
