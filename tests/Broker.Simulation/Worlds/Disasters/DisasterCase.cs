namespace Broker.Simulation.Worlds.Disasters;

/// <summary>The circumstances of a recovery or a restore that a seed can reach.</summary>
internal enum DisasterCase
{
    CommandCrashed,
    BrokerCrashed,
    SecondDisaster,
    SecondDisasterAtOnce,
    LaggingSurvivor,
    SeveralSurvivors,
    NoVoterSurvives,
    PartitionRestartsEmpty,
    PartitionFromBackup,
    PrefixClaimed,
    LatestPoint,
    EarlierPoint,
    LatestPointIsPartial,
}
