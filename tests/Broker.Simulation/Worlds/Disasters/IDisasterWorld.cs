namespace Broker.Simulation.Worlds.Disasters;

/// <summary>A scenario in which applications keep running while their cluster loses data.</summary>
internal interface IDisasterWorld
{
    /// <summary>How many acknowledged records were lost. A run without any has tested little.</summary>
    int Lost { get; }
}
