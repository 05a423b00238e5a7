namespace Broker.Protocol.Records;

/// <summary>Checks the keys and values of one batch while the validator walks it.</summary>
internal interface IRecordCheck
{
    /// <summary>Returns why the record is invalid, or null.</summary>
    string? Check(in RecordView record);
}
