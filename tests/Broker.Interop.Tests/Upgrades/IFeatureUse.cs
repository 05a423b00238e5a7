using System.Text.Json.Nodes;

namespace Broker.Interop.Tests.Upgrades;

/// <summary>An application of one feature, which runs once at each stage of an upgrade.</summary>
internal interface IFeatureUse
{
    /// <summary>Adds the broker settings that it needs. Both versions must know them.</summary>
    void Configure(JsonObject settings)
    {
    }

    /// <summary>Creates its topics, before the first round.</summary>
    Task CreateAsync(Round round);

    /// <summary>Checks the state that the earlier rounds left, uses the feature, and leaves new state.</summary>
    Task RunAsync(Round round);
}
