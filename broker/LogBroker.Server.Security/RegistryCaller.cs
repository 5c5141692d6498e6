using LogBroker.Protocol;
using LogBroker.Registry;

namespace LogBroker.Server.Security;

/// <summary>A caller as the schema registry sees it.</summary>
public sealed class RegistryCaller(Caller caller) : IRegistryCaller
{
    public bool MayDescribe(string topic) => caller.MayDescribeTopic(topic);

    public BrokerError? Check(AccessOperation operation, AccessResource resource, string name) => caller.Check(operation, resource, name);

    public BrokerError DenySchema(int id) => caller.DenySchema(id);

    public void AuditChange(string what, BrokerError? failure) => caller.AuditChange(what, failure);
}
