using Xunit;

namespace Broker.Cli.Tests;

public sealed class GcVariablesTests
{
    private const string Limit = "DOTNET_GCHeapHardLimit";

    [Theory]
    [InlineData(Limit, "0x18000000", Limit, "18000000")]
    [InlineData(Limit, " 0Xc800000 ", Limit, "C800000")]
    [InlineData("COMPlus_GCHeapHardLimit", "18000000", Limit, "18000000")]
    [InlineData("DOTNET_GCHeapHardLimitPercent", "0x32", "DOTNET_GCHeapHardLimitPercent", "32")]
    public void A_value_that_the_native_runtime_ignores_is_corrected_once(
        string name, string value, string correctedName, string correctedValue)
    {
        Dictionary<string, string> variables = new() { [name] = value, ["OTHER"] = "0x10" };

        Assert.Equal([KeyValuePair.Create(correctedName, correctedValue)], GcVariables.Corrections(variables));
        Assert.Contains(
            $"set {correctedName}={correctedValue}", Assert.Single(GcVariables.Warnings(variables, true, 0)));
        Assert.Empty(GcVariables.Warnings(variables, isNative: false, 0));

        // Otherwise the executable would replace itself for ever.
        variables[correctedName] = correctedValue;
        Assert.Empty(GcVariables.Corrections(variables));
    }

    [Theory]
    [InlineData("384m")]
    [InlineData("0x")]
    [InlineData("-1")]
    [InlineData("0x10000000000000000")]
    public void An_unreadable_limit_is_reported_with_the_one_in_effect(string value)
    {
        Dictionary<string, string> variables = new() { [Limit] = value };

        Assert.Empty(GcVariables.Corrections(variables));
        Assert.EndsWith("The heap limit is 512 MiB.", Assert.Single(GcVariables.Warnings(variables, true, 512 << 20)));
    }
}
