using Broker.Client;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class ProtectionScenarios
{
    public static async Task ProtectionsAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.CreateFilledTopicAsync();

        await run.CliAsync($"protection add {name}", Topic(name, Alter));
        Assert.Contains("exact", await run.CliAsync("protection list", Topic(name, Describe)));
        await Assert.ThrowsAsync<RequestException>(() => run.Root.Admin.DeleteTopicAsync(name, Token));
        var dryRun = new { changes = new[] { new { action = "delete", kind = "topic", name } } };
        Assert.Contains("is protected", $"{await run.HttpAsync("POST dry-run", dryRun, Topic(name, Describe))}");
        await run.HttpAsync($"DELETE protections/{name}", null, Topic(name, Alter));
        Assert.Null((await ReviewAsync()).Refusal);

        await run.HttpAsync($"PUT protections/{name}?prefixed=true", null, Topic($"{name}*", Alter));
        Assert.Single((await run.RunAsync(ProtectionOperations.List, new(), Topic(name, Describe))).Protections);
        await run.CliAsync($"protection remove {name} --prefixed", Topic($"{name}*", Alter));

        await run.RunAsync(ProtectionOperations.Add, new(new Protection(name)), Topic(name, Alter));
        Assert.NotNull((await ReviewAsync()).Refusal);
        await run.RunAsync(ProtectionOperations.Remove, new(new Protection(name)), Topic(name, Alter));
        Assert.Equal(Records, await run.SumOffsetsAsync(name, StartPosition.Latest));

        string queue = $"{name}.jobs";
        await run.Root.Queues.CreateAsync(queue, new() { Partitions = 1 }, Token);
        await run.CliAsync($"queue trim {queue}", Topic(queue, Delete));
        await run.HttpAsync($"POST queues/{queue}/trim", null, Topic(queue, Delete));
        Assert.Equal(0, (await run.RunAsync(QueueOperations.Trim, new(queue), Topic(queue, Delete))).Deleted);

        async Task<ChangeReview> ReviewAsync() => (await run.RunAsync(
            ProtectionOperations.Review, new([new("delete", "topic", name)]), Topic(name, Describe))).Reviews[0];
    }
}
