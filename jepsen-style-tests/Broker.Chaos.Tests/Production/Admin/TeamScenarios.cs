using Broker.Client;
using Broker.Protocol.Admin.Teams;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class TeamScenarios
{
    public static async Task TeamsAsync(AdminScenario run)
    {
        string name = run.Name;
        await run.CreateFilledTopicAsync();
        await TopicScenarios.WaitForBackupAsync(run);

        await run.CliAsync($"team set {name} --max-partitions 1", Cluster(Alter));
        Assert.Contains("(full)", await run.CliAsync("team list", Topic(name, Describe)));
        await Assert.ThrowsAsync<RequestException>(() => run.Root.Admin.AddPartitionsAsync(name, 9, Token));
        await run.HttpAsync($"DELETE teams/{name}", null, Cluster(Alter));
        Assert.Empty(await ListAsync());

        await run.HttpAsync($"PUT teams/{name}", new { maxBytes = 0 }, Cluster(Alter));
        Assert.Contains("--max-bytes", (await Assert.ThrowsAnyAsync<Exception>(run.FillAsync)).Message);
        await run.CliAsync($"team remove {name}", Cluster(Alter));
        Assert.Empty(await ListAsync());

        await run.RunAsync(TeamOperations.Set, new(new TeamLimits(name) { AllowRestore = true }), Cluster(Alter));
        await run.CliAsync($"topic restore {name} --as {name}.copy --yes", Topic($"{name}*", Read, Create));
        Assert.Equal(Records, await run.SumOffsetsAsync($"{name}.copy", StartPosition.Latest));
        Assert.True(Assert.Single(await ListAsync()).Bytes > 0);
        Assert.True((await run.RunAsync(TeamOperations.Remove, new(name), Cluster(Alter))).Existed);

        async Task<IReadOnlyList<TeamStatus>> ListAsync() =>
            (await run.RunAsync(TeamOperations.List, new(), Topic(name, Describe))).Teams;
    }
}
