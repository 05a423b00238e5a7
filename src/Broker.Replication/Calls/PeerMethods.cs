namespace Broker.Replication;

/// <summary>
/// The numbers of all calls between brokers. They are part of the peer protocol, so none is ever changed or reused.
/// Each belongs to one <see cref="PeerCall{TRequest, TResponse}"/>, which defines its request and response.
/// </summary>
internal static class PeerMethods
{
    public static readonly PeerMethod GetSnapshot = new(1);
    public static readonly PeerMethod GetSegmentPiece = new(2);
    public static readonly PeerMethod GetCleanPoints = new(3);

    internal static readonly PeerMethod Links = new(50);
    internal static readonly PeerMethod Relay = new(51);

    public static readonly PeerMethod Controller = new(100);
    public static readonly PeerMethod MetadataQuorum = new(101);
    public static readonly PeerMethod Presence = new(102);
    public static readonly PeerMethod TransferLeadership = new(103);
    public static readonly PeerMethod BrokerSight = new(104);
    public static readonly PeerMethod VerifyTransaction = new(105);
    public static readonly PeerMethod WriteMarkers = new(106);
    public static readonly PeerMethod ForwardRequest = new(107);
    public static readonly PeerMethod AwaitMetadata = new(108);
    public static readonly PeerMethod Discovery = new(110);
    public static readonly PeerMethod PeerStatus = new(111);
    public static readonly PeerMethod MetadataImage = new(112);
    public static readonly PeerMethod ResolveTransactions = new(113);
    public static readonly PeerMethod GetInventory = new(120);
    public static readonly PeerMethod DirectoryHistories = new(121);
    public static readonly PeerMethod Recovery = new(122);
    public static readonly PeerMethod OffsetRanges = new(130);
    public static readonly PeerMethod Usage = new(150);
    public static readonly PeerMethod MetadataElections = new(151);
    public static readonly PeerMethod TopicActivity = new(152);
    public static readonly PeerMethod ConsumerLags = new(153);
    public static readonly PeerMethod Connections = new(154);
    public static readonly PeerMethod BrokerHealth = new(155);
    public static readonly PeerMethod ReplicaReports = new(156);
    public static readonly PeerMethod QueueCounters = new(157);
    public static readonly PeerMethod StartObstacles = new(158);
    public static readonly PeerMethod ShareState = new(160);

    // 161 is retired.

    public static readonly PeerMethod SubscriptionClaim = new(169);
    public static readonly PeerMethod RegisterShareGroup = new(170);
    public static readonly PeerMethod QueueReceivers = new(171);
    public static readonly PeerMethod StalledConsumers = new(172);
    public static readonly PeerMethod SoleConsumers = new(177);
    public static readonly PeerMethod QueueUse = new(178);
    public static readonly PeerMethod DiskState = new(180);
    public static readonly PeerMethod SpeedStatus = new(181);
    public static readonly PeerMethod SpeedEcho = new(182);
    public static readonly PeerMethod SpeedWitness = new(183);
    public static readonly PeerMethod ReplicaState = new(185);
    public static readonly PeerMethod LogStart = new(186);
    public static readonly PeerMethod AcceptStateLoss = new(187);
    public static readonly PeerMethod BudgetOwners = new(191);
    public static readonly PeerMethod TeamSizes = new(192);

    // 190 and 193 are retired. Release 1.4.0 still sends 193.
    public static readonly PeerMethod FormerLeader = new(195);
    public static readonly PeerMethod Backup = new(196);
    public static readonly PeerMethod WriteBackupPoint = new(198);
    public static readonly PeerMethod RepairBackup = new(175);
    public static readonly PeerMethod RestoreProgress = new(176);
    public static readonly PeerMethod UnreportedLeader = new(197);
    public static readonly PeerMethod ClusterTime = new(200);
    public static readonly PeerMethod TopicReaders = new(205);
    public static readonly PeerMethod ReadClaim = new(206);
    public static readonly PeerMethod ApplySiteRecord = new(207);
    public static readonly PeerMethod QueueDepths = new(208);
    public static readonly PeerMethod ListConnections = new(209);
    public static readonly PeerMethod CloseConnection = new(210);
    public static readonly PeerMethod ExchangeRates = new(211);
    public static readonly PeerMethod TransientRead = new(215);
}
