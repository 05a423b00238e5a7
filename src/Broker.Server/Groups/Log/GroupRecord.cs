namespace Broker.Server.Groups.Log;

/// <summary>A decoded record of __consumer_offsets.</summary>
internal abstract record GroupRecord(string Group);
