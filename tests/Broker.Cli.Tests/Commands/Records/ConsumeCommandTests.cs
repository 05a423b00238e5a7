using System.Diagnostics;
using Xunit;

namespace Broker.Cli.Tests.Commands.Records;

public sealed class ConsumeCommandTests(CliFixture cli)
{
    [Fact]
    public async Task It_exits_when_its_output_closes_although_no_record_follows()
    {
        string topic = await cli.NewTopicAsync();
        (await cli.PipeAsync("a\n", "produce", topic)).Success();
        using Process consume = cli.Start("consume", topic, "--from", "beginning");

        string? first = await consume.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken);
        consume.StandardOutput.Close();

        Assert.Equal(("a", 0), (first, await CliFixture.WaitForExitAsync(consume)));
    }
}
