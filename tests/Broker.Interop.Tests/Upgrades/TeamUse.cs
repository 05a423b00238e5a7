using Broker.Client;
using Broker.Protocol;
using Broker.Protocol.Admin.Teams;
using Xunit;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>Team limits. Each round adds a team, and all teams so far must refuse a topic beyond their limit.</summary>
internal sealed class TeamUse : IFeatureUse
{
    private const string Prefix = "team";

    private readonly List<TeamLimits> _teams = [];

    public Task CreateAsync(Round round) => Task.CompletedTask;

    public async Task RunAsync(Round round)
    {
        _teams.Add(new($"{Prefix}{round.Number}.") { MaxPartitions = round.Number, MaxBytes = 1L << 30 });
        await round.Client.Teams.SetAsync(_teams[^1], round.Token);

        IReadOnlyList<TeamStatus> listed = await round.Client.Teams.ListAsync(round.Token);
        Assert.Equal(
            _teams,
            listed.Select(team => team.Limits).Where(team => team.Prefix.StartsWith(Prefix, StringComparison.Ordinal)));
        foreach (TeamLimits team in _teams)
        {
            TopicSettings tooLarge = new() { Partitions = team.MaxPartitions!.Value + 1 };
            RequestException refused = await Assert.ThrowsAsync<RequestException>(
                () => round.Client.Admin.CreateTopicAsync($"{team.Prefix}large", tooLarge, round.Token));
            Assert.Equal(ErrorCode.PolicyViolation, refused.Code);
        }
    }
}
