"""Does what rs.stepDown() does in MongoDB's shell. The arguments are the members' ports on this machine."""
import sys

import pymongo

members = [pymongo.MongoClient("127.0.0.1", int(port), directConnection=True) for port in sys.argv[1:]]
primary = next(member for member in members if member.admin.command("isMaster")["ismaster"])
primary.admin.command("replSetStepDown", 5, secondaryCatchUpPeriodSecs=4)
