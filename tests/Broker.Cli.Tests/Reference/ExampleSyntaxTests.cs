using Broker.Interop.Tests.Manual;
using Xunit;

namespace Broker.Cli.Tests.Reference;

/// <summary>Parses every <c>broker</c> command in the manual's shell blocks, whether or not a test runs it.</summary>
public sealed class ExampleSyntaxTests
{
    [Fact]
    public void Every_command_of_the_manual_parses()
    {
        string[] problems = [.. CommandSyntax.ErrorsIn(CodeBlock.All())];

        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Theory]
    [InlineData("topic craete orders")]
    [InlineData("topic create --typo")]
    [InlineData("topic create orders --partitions many")]
    [InlineData("site switch --yes")]
    public void A_mistake_is_reported(string line) =>
        Assert.NotEmpty(CommandSyntax.ErrorsOf(CommandTree.Create(), line.Split(' ')));

    [Theory]
    [InlineData("echo 'a | broker b' | scripts/broker c 'd e' >f 2>&1 # broker g", "c,d e")]
    [InlineData("A=1 \\\n  broker a \\\n  \"b\" <c && ./broker d; scripts/run e", "a,b d dev,e")]
    [InlineData("ID=$(broker a | jq $(broker b)); echo \"$(broker c)\"", "a b c")]
    [InlineData("for n in 1 2; do broker a $n; done; f() { broker b; }", "a,$n b")]
    [InlineData("runuser -u broker -- broker a; kubectl exec broker-0 -- broker b", "a b")]
    [InlineData("sudo -u broker broker a; ssh -p 22 broker sudo broker b; ssh host 'cd /; broker c'", "a b c")]
    [InlineData("docker run --rm broker:1.4.0 a; dotnet run --project src/Broker.Cli -- b", "a b")]
    [InlineData("sudo systemctl start broker; sudo install dist/broker /usr/bin; helm install broker chart", "")]
    public void Commands_are_found_wherever_a_shell_runs_them(string script, string expected) =>
        Assert.Equal(expected, string.Join(' ', ShellCommands.Find(script).Select(each => string.Join(',', each))));
}
