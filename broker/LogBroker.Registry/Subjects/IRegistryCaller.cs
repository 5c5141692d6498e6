namespace LogBroker.Registry;

/// <summary>An authenticated caller, with the broker's ACLs and audit log.</summary>
public interface IRegistryCaller
{
    /// <summary>Checks the permission to describe a topic without auditing, for filtering lists.</summary>
    bool MayDescribe(string topic);

    /// <summary>Returns null when the operation is allowed; otherwise audits the denial and returns it.</summary>
    BrokerError? Check(AccessOperation operation, AccessResource resource, string name);

    /// <summary>Audits and returns the denial of a schema, none of whose subjects the caller may describe.</summary>
    BrokerError DenySchema(int id);

    /// <summary>Audits a change, if it was made or may have been.</summary>
    void AuditChange(string what, BrokerError? failure);
}
