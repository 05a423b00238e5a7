namespace Broker.Simulation.Worlds.Sites;

/// <summary>The moves and outcomes that a seed can reach.</summary>
internal enum SiteCase
{
    Switch,
    SwitchWithoutFaults,
    Cancel,
    OldSiteLostInSwitch,
    NewSiteLostInSwitch,
    UnreadableObjectsInSwitch,
    StandbyWithoutLinks,
    PromotionWithoutLinks,
    OutageWhileClosing,
    OutageWhilePromoting,
    FailoverFromRunningSite,
    FailoverFromSiteWithoutStore,
    FailoverFromLostSite,
    FailoverWithUnreadableObjects,
    NewSiteLostInFailover,
    TwoWritableWithoutLease,
    RescuedRecords,
    ErasedAfterComparison,
    UndoneSwitch,
}
