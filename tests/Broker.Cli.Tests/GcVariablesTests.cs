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
    [InlineData(8, 16_384, "800000")]
    [InlineData(32, 16_384, "2000000")]
    [InlineData(192, 16_384, "4000000")]
    [InlineData(32, 384, "600000")]
    public void The_young_generation_follows_the_cores_and_the_heap(int cores, long heapMebibytes, string size)
    {
        Dictionary<string, string> sizes = GcVariables.Sizes([], cores, heapMebibytes << 20);

        Assert.Equal((size, size), (sizes["DOTNET_GCgen0size"], sizes["DOTNET_GCGen0MaxBudget"]));
        // Otherwise the executable would replace itself for ever.
        Assert.Empty(GcVariables.Sizes(sizes, cores, heapMebibytes << 20));
        Assert.Empty(GcVariables.Corrections(sizes));
    }

    [Theory]
    [InlineData(2, 16_384, "OTHER")]
    [InlineData(32, 128, "OTHER")]
    [InlineData(32, 16_384, "DOTNET_GCgen0size")]
    [InlineData(32, 16_384, "DOTNET_GCGen0MaxBudget")]
    public void A_small_host_and_a_configured_size_are_left_alone(int cores, long heapMebibytes, string variable) =>
        Assert.Empty(GcVariables.Sizes(new() { [variable] = "10000" }, cores, heapMebibytes << 20));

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
